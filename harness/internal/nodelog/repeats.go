package nodelog

import (
	"bytes"
	"cmp"
	"maps"
	"regexp"
	"slices"
	"unicode"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

const (
	maxPatterns  = 1000
	mostRepeated = 5
)

// level matches the words for the level of a log line. Its group has those of warnings and errors.
var level = regexp.MustCompile(`(?i)\b(?:trace|debug|dbg|info|inf|(warn(?:ing)?|wrn|err(?:or?)?|failed|^[WE]\d{4}))\b`)

// Warns reports whether a log line is a warning or an error. Its first word for a level decides that.
func Warns(line []byte) bool {
	groups := level.FindSubmatch(line[:min(len(line), MaxQuoted)])
	return groups != nil && groups[1] != nil
}

// Repeats counts log lines that differ only in words with digits, such as times, indices and IDs. The zero value has
// counted none.
type Repeats struct {
	byPattern map[string]*history.RepeatedLine
	pattern   []byte
}

// Add counts a line. If there are too many different ones, it forgets the rarer half.
func (r *Repeats) Add(line []byte) {
	r.pattern = appendPattern(r.pattern[:0], line)
	switch seen := r.byPattern[string(r.pattern)]; {
	case len(r.pattern) == 0:
		return
	case seen != nil:
		seen.Count++
		return
	case r.byPattern == nil:
		r.byPattern = map[string]*history.RepeatedLine{}
	case len(r.byPattern) == maxPatterns:
		for _, pattern := range r.ranked()[maxPatterns/2:] {
			delete(r.byPattern, pattern)
		}
	}
	r.byPattern[string(r.pattern)] = &history.RepeatedLine{Count: 1, Line: foreign.ClipLogLine(string(line), MaxQuoted)}
}

// appendPattern appends the first words of a line that have no digits.
func appendPattern(pattern, line []byte) []byte {
	separates := func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) }
	for word := range bytes.FieldsFuncSeq(line, separates) {
		if len(pattern) >= MaxQuoted {
			break
		}
		if !bytes.ContainsFunc(word, unicode.IsDigit) {
			pattern = append(pattern, word[:min(len(word), MaxQuoted)]...)
		}
	}
	return pattern
}

func (r *Repeats) ranked() []string {
	return slices.SortedFunc(maps.Keys(r.byPattern), func(a, b string) int {
		return cmp.Or(cmp.Compare(r.byPattern[b].Count, r.byPattern[a].Count), cmp.Compare(a, b))
	})
}

// Most returns the most frequent lines.
func (r *Repeats) Most() (lines []history.RepeatedLine) {
	for _, pattern := range r.ranked()[:min(len(r.byPattern), mostRepeated)] {
		lines = append(lines, *r.byPattern[pattern])
	}
	return lines
}
