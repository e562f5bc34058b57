package reports

import (
	"os"
	"path/filepath"
	"slices"
)

// Series links a run to the other runs of its test case. A missing run has an empty Dir.
type Series struct {
	Index                    string // the URL of the index
	Previous, Next, LastGood Found
}

// maxRead limits the sibling directories that are read in each direction.
const maxRead = 500

// SeriesOf finds the neighbours of a run among its sibling directories, whose names sort by time.
func SeriesOf(dir string, run Summary) (s Series) {
	parent, self := filepath.Dir(filepath.Clean(dir)), filepath.Base(filepath.Clean(dir))
	entries, err := os.ReadDir(parent)
	if err != nil {
		return s // the links are optional
	}
	at := slices.IndexFunc(entries, func(e os.DirEntry) bool { return e.Name() == self })
	if at < 0 {
		return s
	}
	if _, err := os.Stat(filepath.Join(parent, IndexFile)); err == nil {
		s.Index = "../" + IndexFile
	}
	stored, _ := ReadSuite(parent) // there may be none
	suite := newFoundSuite(stored)
	cell := Found{Summary: run}.TestCaseKey()
	same := func(e os.DirEntry) (Found, bool) {
		if !e.IsDir() {
			return Found{}, false
		}
		r, err := readRun(parent, e.Name(), suite)
		return r, err == nil && !r.Dead && r.TestCaseKey() == cell
	}
	for _, e := range slices.Backward(entries[max(0, at-maxRead):at]) {
		r, ok := same(e)
		if ok && s.Previous.Dir == "" {
			s.Previous = r
		}
		if ok && r.Status == Passed {
			s.LastGood = r
			break
		}
	}
	for _, e := range entries[at+1 : min(len(entries), at+1+maxRead)] {
		if r, ok := same(e); ok {
			s.Next = r
			break
		}
	}
	return s
}
