package index

import (
	"bytes"
	"encoding/xml"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/reports"
)

func TestJUnitNamesAreUnique(t *testing.T) {
	of := func(suite, class string) reports.Outcome {
		return reports.Outcome{Suite: suite, Class: class, Name: class + " seed 101", ID: class + " seed 1"}
	}
	for name, tt := range map[string]struct {
		outcomes []reports.Outcome
		want     []string
	}{
		"one suite": {[]reports.Outcome{of("one", "a"), of("one", "b")}, []string{"a seed 1", "b seed 1"}},
		"two suites share an entry": {
			[]reports.Outcome{of("one", "a"), of("one", "b"), of("two", "a")},
			[]string{"one: a seed 1", "b seed 1", "two: a seed 1"},
		},
		"one suite twice": {[]reports.Outcome{of("one", "a"), of("one", "a")}, []string{"a seed 1", "a seed 1 (2)"}},
	} {
		t.Run(name, func(t *testing.T) {
			var text bytes.Buffer
			require.NoError(t, JUnit(&text, reports.Suite{Outcomes: tt.outcomes}))
			var read junitSuites
			require.NoError(t, xml.Unmarshal(text.Bytes(), &read))

			var names []string
			for _, c := range read.Suites[0].Cases {
				names = append(names, c.Name)
			}
			require.Equal(t, tt.want, names)
		})
	}
}
