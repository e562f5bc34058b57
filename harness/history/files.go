package history

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
)

// The names of the files and directories that a run writes, apart from results and reports.
const (
	File         = "history.jsonl" // compressed, with .zst, once the run has ended
	TestFile     = "test.json"
	ScheduleFile = "schedule.json"
	LogDir       = "logs" // one file for each node
	DataDir      = "data" // the nodes' data, if the fleet keeps it here
)

// Files returns the names that a run's history may have. The compressed one comes first: if both exist, it is complete.
func Files() []string { return []string{File + ".zst", File} }

// ReadDir reads the history of the run in a directory.
func ReadDir(dir string) (h *History, warning string, err error) {
	for _, name := range Files() {
		h, warning, err = ReadFile(filepath.Join(dir, name))
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return h, warning, err
}

// ReadTest reads the settings of the run in a directory, without its history.
func ReadTest(dir string) (t Test, err error) {
	path := filepath.Join(dir, TestFile)
	text, err := os.ReadFile(path)
	if err != nil {
		return t, err
	}
	if err := cmp.Or(CheckVersion(VersionOf(text, "version"), formatVersion), json.Unmarshal(text, &t)); err != nil {
		return Test{}, fmt.Errorf("%s: %w", path, err)
	}
	t.migrate()
	return t, nil
}

// Timestamp matches the time in a line of a node's log: RFC 3339, or with a space or a comma as many loggers write it.
// etcd, Consul and the built-in Raft write one themselves; the harness adds one to other lines.
var Timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)`)
