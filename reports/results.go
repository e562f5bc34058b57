// Package reports defines the result files of runs and suites, results.json and suite.json. It is meant for users who
// read or write these files from Go. It works on histories and results only, never on a cluster.
//
// Its subpackages present the results: page renders the report of one run, index the overview of many runs, and server
// serves both.
package reports

import (
	"encoding/json"
	"io"
	"path/filepath"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// The files of a checked run.
const (
	HTMLFile    = "report.html"
	ResultsFile = "results.json"
	// PorcupineFile is Porcupine's visualization. It exists only if Porcupine rejected a key.
	PorcupineFile = "porcupine.html"
)

// Run is a run and the results of its checkers.
type Run struct {
	Dir     string
	History *history.History
	Results []checking.Result
	// Trouble is the error that ended the run early, if any.
	Trouble string
}

// results are the verdict of a run and its reasons.
type results struct {
	Schema  int               `json:"schema"`            // the version of the format, 1
	Verdict checking.Verdict  `json:"verdict"`           // "valid", "invalid" or "unknown"
	Trouble string            `json:"trouble,omitempty"` // the error that ended the run early, if any
	Summary Summary           `json:"summary"`           // the run's main settings and figures
	Results []checking.Result `json:"results"`           // one entry for each checker and workload
}

// Place returns the absolute path of the run's directory, with symbolic links such as runs/latest resolved.
func (r Run) Place() (string, error) {
	dir, err := filepath.EvalSymlinks(r.Dir)
	if err != nil {
		return "", err
	}
	return filepath.Abs(dir)
}

// WriteResults atomically writes results.json into the run's directory.
func (r Run) WriteResults() error {
	dir, err := r.Place()
	if err != nil {
		return err
	}
	b, err := json.MarshalIndent(results{1, checking.Worst(r.Results), r.Trouble, r.Summarize(), r.Results}, "", "  ")
	if err != nil {
		return err
	}
	return ReplaceFile(filepath.Join(dir, ResultsFile), func(w io.Writer) error {
		_, err := w.Write(append(b, '\n'))
		return err
	})
}

// Trouble returns the error that ended a stored run early, or "".
func Trouble(dir string) string {
	old, err := readResults(dir)
	if err != nil {
		return ""
	}
	return old.Trouble
}
