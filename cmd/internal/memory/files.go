package memory

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
)

// manifestFile lists the files that sunder has put into the directory of a run or a night. It is written before them,
// and nothing else is ever deleted.
const manifestFile = "sunder-files.txt"

// takeStock makes the sizes agree with the directories that are there, and names evidence that is lost.
func (m *Memory) takeStock() {
	known := m.Sizes
	m.Sizes = map[string]int64{}
	for _, parent := range []string{nightsDir, findingsDir} {
		entries, _ := os.ReadDir(filepath.Join(m.path, parent)) // it may not exist yet
		for _, e := range entries {
			dir := filepath.Join(parent, e.Name())
			if size, ok := known[dir]; ok {
				m.Sizes[dir] = size
			} else if files, err := m.manifest(dir); err == nil && e.IsDir() {
				m.Sizes[dir] = sizeOf(filepath.Join(m.path, dir), files)
			}
		}
	}

	lost := func(e *tracking.Example) bool {
		return known[evidenceOf(*e)] > 0 && !m.has(evidenceOf(*e), reports.ResultsFile)
	}
	for _, r := range m.Rows {
		var missing []string
		for _, e := range r.Examples() {
			if lost(e) && !slices.Contains(missing, e.Signature) {
				missing = append(missing, e.Signature)
				m.warn("the evidence of %s is missing from %s", e.Signature, filepath.Join(m.path, evidenceOf(*e)))
			}
		}
		for i, s := range r.Sources {
			pruned := s.Example.Measured && !m.has(evidenceOf(s.Example), reproducer.File)
			r.Sources[i].Unusable = s.Unusable || pruned || lost(&s.Example) // so that the next hit becomes the example
		}
	}
}

func (m *Memory) has(dir, name string) bool {
	_, err := os.Stat(filepath.Join(m.path, dir, name))
	return err == nil
}

func (m *Memory) manifest(dir string) ([]string, error) {
	text, err := os.ReadFile(filepath.Join(m.path, dir, manifestFile))
	files := strings.Split(string(text), "\n")
	files[len(files)-1] = manifestFile // in place of a line that is empty or incomplete
	return files, err
}

func sizeOf(dir string, files []string) (size int64) {
	for _, name := range files {
		if info, err := os.Lstat(filepath.Join(dir, name)); err == nil && info.Mode().IsRegular() {
			size += info.Size()
		}
	}
	return size
}

// filesOfRun lists the files of the run in a subdirectory, without the nodes' data and the runs of its replays.
func filesOfRun(dir, run string) (files []string) {
	for _, below := range []string{run, filepath.Join(run, history.LogDir), filepath.Join(run, "replays")} {
		entries, _ := os.ReadDir(filepath.Join(dir, below)) // a run need not have them all
		for _, e := range entries {
			if e.Type().IsRegular() {
				files = append(files, filepath.Join(below, e.Name()))
			}
		}
	}
	return files
}

// store fills a directory with copies of those files that exist, and then calls more to write the others.
func (m *Memory) store(dir, from string, files []string, more func(to string) error) error {
	to := filepath.Join(m.path, dir)
	if err := errors.Join(m.remove(dir), os.MkdirAll(to, 0o755)); err != nil {
		return err
	}
	err := m.sys.Replace(filepath.Join(to, manifestFile), func(w io.Writer) error {
		_, err := io.WriteString(w, strings.Join(files, "\n")+"\n")
		return err
	})
	for _, name := range files {
		if info, statErr := os.Lstat(filepath.Join(from, name)); err == nil && statErr == nil && info.Mode().IsRegular() {
			path := filepath.Join(to, name)
			err = errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), m.sys.Copy(path, filepath.Join(from, name)))
		}
	}
	if err == nil {
		err = more(to)
	}
	if err == nil {
		err = m.repairLinks(dir, files)
	}
	if err != nil {
		return errors.Join(err, m.remove(dir))
	}
	m.Sizes[dir] = sizeOf(to, append(files, manifestFile))
	return nil
}

// remove deletes the files of a manifest, and the directories that are then empty. It follows no link out of dir.
func (m *Memory) remove(dir string) error {
	delete(m.Sizes, dir)
	files, err := m.manifest(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	top, openErr := os.OpenRoot(m.path)
	if err := errors.Join(err, openErr); err != nil {
		return err
	}
	defer top.Close()
	root, err := top.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()

	for _, name := range slices.DeleteFunc(files, func(name string) bool { return !filepath.IsLocal(name) }) {
		if err := root.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		for above := filepath.Dir(name); above != "."; above = filepath.Dir(above) {
			_ = root.Remove(above) // only if it is empty
		}
	}
	_ = top.Remove(dir) // likewise
	return nil
}

// storeEvidence copies the runs in dir that have become examples.
func (m *Memory) storeEvidence(dir string, rows tracking.Rows) (err error) {
	for _, r := range rows {
		for _, e := range r.Examples() {
			if e.Dir != "" && !m.has(evidenceOf(*e), reports.ResultsFile) {
				err = errors.Join(err, m.storeRun(filepath.Join(dir, e.Dir), evidenceOf(*e)))
			}
		}
	}
	return err
}

func (m *Memory) storeRun(run, dir string) error {
	files := filesOfRun(run, ".")
	if files == nil { // a merge has yet to copy it
		return nil
	}
	files = slices.Concat(files, history.Files(), []string{history.ScheduleFile, reports.ResultsFile, reports.HTMLFile})
	slices.Sort(files)
	return m.store(dir, run, slices.Compact(files), func(to string) error {
		if !m.has(dir, reports.ResultsFile) { // the run was killed
			_ = m.sys.Report(context.Background(), to) // the history is evidence even so
		}
		return nil
	})
}

// storeNight copies the outputs and the reports of a night. Histories and logs stay in its own directory.
func (m *Memory) storeNight(n night, dir string, r record.Result) error {
	files := []string{reports.SuiteFile, reports.JUnitFile, reports.SummaryFile, reports.IndexFile, record.SearchPageFile}
	for _, o := range r.Outcomes {
		if o.Dir != "" {
			files = append(files, filepath.Join(o.Dir, reports.ResultsFile), filepath.Join(o.Dir, reports.HTMLFile),
				filepath.Join(o.Dir, reports.PorcupineFile))
		}
	}
	slices.Sort(files)
	r.Rows = m.relocated(r.Rows)
	r.List(filepath.Join("..", "..", findingsDir))
	return m.store(n.dir(), dir, slices.Compact(files), func(to string) error {
		if err := index.WriteSuite(to, r.Suite); err != nil {
			return err
		}
		return m.sys.Replace(filepath.Join(to, reports.IndexFile), func(w io.Writer) error { return index.Draw(to, w) })
	})
}

// size returns the bytes of all that sunder has written.
func (m *Memory) size() int64 {
	const growth = 64 << 10 // of the page and the state, which are written last
	size := growth + sizeOf(m.path, append(filesOfRun(m.path, ledgersDir), File, File, reports.IndexFile))
	for _, bytes := range m.Sizes {
		size += bytes
	}
	return size
}

// prune removes the oldest nights and runs until the memory is within its limit. The evidence of active findings
// stays in any case.
func (m *Memory) prune() (err error) {
	spare := maps.Clone(m.Sizes)
	for _, r := range m.Rows {
		for _, e := range r.Examples() {
			if r.Active() {
				delete(spare, evidenceOf(*e))
			}
		}
	}
	byAge := func(a, b string) int { return strings.Compare(filepath.Base(a), filepath.Base(b)) }

	excess := m.size() - m.Limit
	for _, dir := range slices.SortedFunc(maps.Keys(spare), byAge) {
		if excess > 0 {
			excess -= spare[dir]
			err = errors.Join(err, m.remove(dir))
		}
	}
	return err
}
