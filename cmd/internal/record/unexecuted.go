package record

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/reports"
)

// unexecutedBy returns the changed lines that none of some jobs has executed. Those jobs test the same change.
func unexecutedBy(jobs []Job) (all []reports.Lines) {
	jobs = slices.DeleteFunc(slices.Clone(jobs), func(j Job) bool { return j.Unexecuted == nil })
	if len(jobs) == 0 {
		return nil
	}
	last := jobs[len(jobs)-1]
	for _, name := range slices.Sorted(maps.Keys(last.Unexecuted)) {
		file := last.Unexecuted[name].Path
		for _, line := range last.Unexecuted[name].Lines {
			executed := slices.ContainsFunc(jobs, func(j Job) bool {
				return j.Tested.conflict(last.Tested) == nil && !slices.Contains(j.Unexecuted[name].Lines, line)
			})
			switch n := len(all); {
			case executed:
			case n > 0 && all[n-1].File == file && all[n-1].Last == line-1:
				all[n-1].Last = line
			default:
				all = append(all, reports.Lines{File: file, First: line, Last: line})
			}
		}
	}
	return all
}

// warningsOfUnexecuted returns a warning for each file.
func warningsOfUnexecuted(all []reports.Lines) (warnings []string) {
	byFile := map[string][]string{}
	for _, l := range all {
		text := strconv.Itoa(l.First)
		if l.Last > l.First {
			text += "-" + strconv.Itoa(l.Last)
		}
		byFile[l.File] = append(byFile[l.File], text)
	}
	for _, file := range slices.Sorted(maps.Keys(byFile)) {
		warnings = append(warnings,
			fmt.Sprintf("no run executed these changed lines of %s: %s", file, strings.Join(byFile[file], ", ")))
	}
	return warnings
}
