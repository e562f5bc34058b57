package record

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/sunder-dev/sunder/cmd/internal/outdir"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
)

// SearchPageFile is the name of a search's page.
const SearchPageFile = "search.html"

// An output is a file that displays a result.
type output struct {
	name   string
	render func(io.Writer, Result) error
}

// outputs returns the outputs in the order of writing. The index reads suite.json.
func (d *Dir) outputs() []output {
	all := []output{
		{reports.SuiteFile, func(w io.Writer, r Result) error {
			encoder := json.NewEncoder(w)
			encoder.SetIndent("", "  ")
			return encoder.Encode(r.Suite)
		}},
		{reports.JUnitFile, func(w io.Writer, r Result) error { return index.JUnit(w, r.Suite) }},
		{reports.SummaryFile, func(w io.Writer, r Result) error {
			_, err := io.WriteString(w, index.Markdown(r.Suite))
			return err
		}},
	}
	if index.Replaceable(d.Path) == nil {
		all = append(all, output{reports.IndexFile, func(w io.Writer, _ Result) error { return index.Draw(d.Path, w) }})
	}
	if d.SearchPage != nil {
		all = append(all, output{SearchPageFile, d.SearchPage})
	}
	return all
}

// checkFree returns an error if a directory without a job has a file that an output would replace.
func checkFree(dir string) error {
	names := []string{reports.SummaryFile, SearchPageFile}
	if !SaysNotStarted(dir) {
		names = append(names, reports.JUnitFile)
	}
	return cmp.Or(outdir.CheckFree(dir, names...), index.Replaceable(dir))
}

// SaysNotStarted reports whether a directory has the JUnit file of a job that could not start.
func SaysNotStarted(dir string) bool {
	text, _ := os.ReadFile(filepath.Join(dir, reports.JUnitFile)) // there may be none
	return bytes.Contains(text, []byte(`classname="`+StartClass+`"`))
}

// withdraw removes the outputs.
func (d *Dir) withdraw() (err error) {
	for _, o := range d.outputs() {
		if !d.isOnlyCopy(o) {
			err = errors.Join(err, d.System.Remove(filepath.Join(d.Path, o.name)))
		}
	}
	return err
}

// Result returns the result so far.
func (d *Dir) Result() Result {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.result()
}

func (d *Dir) result() Result {
	r := d.record
	r.Problems = slices.Concat(r.Problems, d.failures)
	return r.Result()
}

// Publish replaces the outputs with the result so far.
func (d *Dir) Publish() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	_ = d.remember(false) // it must not end the night; the last call reports what is still wrong
	return d.publish()
}

func (d *Dir) remember(complete bool) error {
	if d.Nights.Memory == nil {
		return nil
	}
	return d.Nights.Memory.Keep(d.Path, d.result(), complete)
}

func (d *Dir) publish() error {
	result := d.result()
	failed := index.Replaceable(d.Path)
	for _, o := range d.outputs() {
		path := filepath.Join(d.Path, o.name)
		err := d.System.Replace(path, func(w io.Writer) error { return o.render(w, result) })
		if err == nil {
			continue
		}
		failed = errors.Join(failed, fmt.Errorf("write %s: %w", path, err))
		if !d.isOnlyCopy(o) {
			failed = errors.Join(failed, d.System.Remove(path))
		}
	}

	// The parent may have thousands of runs, so its index is not written after each of ours.
	if result.Done || result.Worst() != d.shownAbove {
		d.shownAbove = result.Worst()
		failed = errors.Join(failed, d.publishAbove())
	}
	return failed
}

// isOnlyCopy reports whether an output may have a failure that the record's file lacks.
func (d *Dir) isOnlyCopy(o output) bool {
	if d.rewritten || o.name != reports.SuiteFile {
		return false
	}
	shown, err := reports.ReadSuite(d.Path)
	return err == nil && shown.Worst() == reports.Failed
}

// publishAbove updates the index of the parent directory, if sunder has written one.
func (d *Dir) publishAbove() error {
	above := filepath.Join(d.Path, "..")
	path := filepath.Join(above, reports.IndexFile)
	if ours := exists(path) && index.Replaceable(above) == nil; !ours {
		return nil
	}
	return d.System.Replace(path, func(w io.Writer) error { return index.Draw(above, w) })
}

// Refresh writes the outputs of a job that no longer runs.
func (d *Dir) Refresh(ctx context.Context) error {
	d.writeReports(ctx)
	return errors.Join(d.save(), d.Publish())
}

// Finish ends the job, publishes its final result, and passes that to show, which may be nil. failure is the error that
// has ended the job, if any. All errors become part of the result, so that the outputs agree with the exit code.
func (d *Dir) Finish(ctx context.Context, failure error, show func(Result)) Result {
	d.mu.Lock()
	defer d.mu.Unlock()
	end := entry{State: Finished}
	switch {
	case ctx.Err() != nil:
		end.State = Interrupted
		if errors.Is(failure, ctx.Err()) {
			failure = nil
		}
	case failure != nil:
		end.State = Aborted
		end.Failure = failure.Error()
	}
	return d.report(errors.Join(failure, d.append(end)), show)
}

func (d *Dir) report(failure error, show func(Result)) Result {
	if failure != nil {
		d.failures = append(d.failures, Problem(failureName, failure))
	}
	err := d.publish()
	if err != nil {
		d.failures = append(d.failures, Problem("outputs", err))
		err = d.publish() // those that can be written say that others cannot
	}

	if memoryErr := d.remember(true); memoryErr != nil {
		d.failures = append(d.failures, Problem("memory", memoryErr))
		_ = d.remember(true) // its page may have been written, and must not stay green
		err = d.publish()
	}

	result := d.result()
	if show != nil {
		show(result)
	}
	if err == nil {
		_ = d.append(entry{Reported: true}) // without it, the next search reports the findings again
	}
	return result
}
