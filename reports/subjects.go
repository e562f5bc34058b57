package reports

import (
	"maps"
	"slices"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
)

// subjects returns the subjects of a run's results, by checker, or nil if none has one.
func (r Run) subjects() map[string]checking.Subject {
	subjects := map[string]checking.Subject{}
	for _, result := range r.Results {
		if result.Subject != "" {
			subjects[result.Checker] = result.Subject
		}
	}
	if len(subjects) == 0 {
		return nil
	}
	return subjects
}

func subjectsOf(all checkers.Registry) map[string]checking.Subject {
	subjects := map[string]checking.Subject{}
	for name, entry := range all {
		subjects[name] = entry.Facts.Subject
	}
	return subjects
}

func withSubject(subjects map[string]checking.Subject, subject checking.Subject) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(subjects)), func(name string) bool {
		return subjects[name] != subject
	})
}
