// Package reports defines the result files of runs and suites, results.json and suite.json. It is meant for users who
// read or write these files from Go. It works on histories and results only, never on a cluster.
//
// Its subpackages present the results: page renders the report of one run, index the overview of many runs, and server
// serves both.
package reports

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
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

// resultsSchema is the version of results.json that this package writes.
const resultsSchema = 2

// Results are the verdict of a run and its reasons.
type Results struct {
	Schema  int               `json:"schema"`            // the version of the format, 2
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

// WriteResults atomically writes results.json into the run's directory. It leaves that of a newer sunder alone.
func (r Run) WriteResults() error {
	dir, err := r.Place()
	if err != nil {
		return err
	}
	if _, err := ReadResults(dir); errors.Is(err, history.ErrNewer) {
		return err
	}
	stored := Results{resultsSchema, checking.Worst(r.Results), r.Trouble, r.Summarize(), r.Results}
	b, err := json.MarshalIndent(stored, "", "  ")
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
	old, err := ReadResults(dir)
	if err != nil {
		return ""
	}
	return old.Trouble
}

// ReadSummary returns the summary of [ReadResults].
func ReadSummary(dir string) (Summary, error) {
	r, err := ReadResults(dir)
	return r.Summary, err
}

// ReadResults reads the results of the run in a directory, in any version up to [resultsSchema]. It returns
// [fs.ErrNotExist] if the run has none, and [history.ErrNewer] for a later version.
func ReadResults(dir string) (Results, error) {
	path := filepath.Join(dir, ResultsFile)
	text, err := os.ReadFile(path)
	if err != nil {
		return Results{}, err
	}
	if err := history.CheckVersion(history.VersionOf(text, "schema"), resultsSchema); err != nil {
		return Results{}, fmt.Errorf("%s: %w", path, err)
	}

	r, err := checking.Decode[Results](text)
	if err == nil && r.Summary.Target == "" && r.Summary.Why == "" { // an imported history has no target
		err = errors.New("it has no summary")
	}
	if err != nil {
		return Results{}, fmt.Errorf("%s is damaged: %w", path, err)
	}
	r.migrate(dir)
	return r, nil
}
