package reproducer

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

var (
	// placeSetting matches the parts of a step or a nemesis that name failpoints, in a sentence or in JSON.
	placeSetting = regexp.MustCompile(`failpoint(-power)?:[\w-]+:[^\s:@=,+]+|"(point|caught)":\s*("[^"]*"|\{[^}]*\})`)
	// placeWord matches each word of such a part, and numberedName those that are like "wal.WAL.Save.1".
	placeWord    = regexp.MustCompile(`[^\s:"]+`)
	numberedName = regexp.MustCompile(`^[^~]+\.[^~]+\.\d+$`)
)

// NumberedPlaces returns the failpoints that its steps or its nemesis name by number, sorted. In another server than
// its own, such a name may mean another statement.
func (r Reproducer) NumberedPlaces() (names []string) {
	r.renamePlaces(func(numbered string) string {
		names = append(names, numbered)
		return numbered
	})
	slices.Sort(names)
	return slices.Compact(names)
}

// WithPlacesOf returns the reproducer with the names that its [Reproducer.NumberedPlaces] had in a run on its own
// server. Those follow their statements. It fails if the run caught no goroutine at one of them, or if it did so in
// several versions of the server that disagree.
func (r Reproducer) WithPlacesOf(runDir string) (Reproducer, error) {
	h, _, err := history.ReadDir(runDir)
	if err != nil {
		return r, err
	}
	names := map[string][]string{} // by numbered name
	for _, f := range h.Notes().Faults {
		var evidence map[string]map[string]string
		_ = json.Unmarshal(f.Evidence, &evidence) // skips the evidence of other types
		for key, numbers := range evidence {
			for name, numbered := range numbers {
				if strings.HasPrefix(key, "failpoint_numbers") && !slices.Contains(names[numbered], name) {
					names[numbered] = append(names[numbered], name)
				}
			}
		}
	}

	for _, numbered := range r.NumberedPlaces() {
		if len(names[numbered]) != 1 {
			return r, fmt.Errorf("the run in %s does not say which statement has the failpoint %s", runDir, numbered)
		}
	}
	return r.renamePlaces(func(numbered string) string { return names[numbered][0] }), nil
}

// renamePlaces returns a copy in which each numbered name is replaced.
func (r Reproducer) renamePlaces(rename func(numbered string) string) Reproducer {
	inWord := func(word string) string {
		if numberedName.MatchString(word) {
			return rename(word)
		}
		return word
	}
	inText := func(text string) string {
		return placeSetting.ReplaceAllStringFunc(text, func(setting string) string {
			return placeWord.ReplaceAllStringFunc(setting, inWord)
		})
	}

	r.Nemesis = inText(r.Nemesis)
	if r.Schedule == nil {
		return r
	}
	schedule := *r.Schedule
	schedule.Faults = slices.Clone(schedule.Faults)
	for i, s := range schedule.Faults {
		schedule.Faults[i].sentence = inText(s.sentence)
		if s.object != nil {
			schedule.Faults[i].object = []byte(inText(string(s.object)))
		}
	}
	r.Schedule = &schedule
	return r
}
