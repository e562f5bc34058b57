package nemesis

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/yamlfile"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// ReadSchedule reads a schedule from a file or from a run's directory. If the run was killed before it wrote its
// schedule, the schedule is recovered from the history.
func (all Families) ReadSchedule(path string) (*fault.Schedule, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		file := filepath.Join(path, history.ScheduleFile)
		if _, err := os.Stat(file); err != nil {
			h, _, err := history.ReadDir(path)
			if err != nil {
				return nil, err
			}
			return fault.ScheduleOf(h)
		}
		path = file
	}
	text, err := yamlfile.Read(path)
	if err != nil {
		return nil, err
	}
	s, err := all.ParseSchedule(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return s, nil
}

// ParseSchedule parses a recorded or handwritten schedule: YAML with a list of faults. Each is an object or a sentence:
//
//	at 5s isolate leader for 3s
//	when leader-elected kill leader for 500ms
//	at 9s delay:2s from leader to follower for 5s
//	after 1s when write-acknowledged/300ms pause n1,n3 for 2s while n1 leads
//
// A sentence has a time, a trigger or both, a fault (a family, a variant, or "family:variant"), an optional target
// selector, list of nodes or links, and a duration. It may go on with "or until" a trigger, and with the node that
// stands for the leader.
//
// The text may also be a reproducer, whose field "schedule" is then read.
func (all Families) ParseSchedule(text []byte) (*fault.Schedule, error) {
	var err error
	converted := text
	if !json.Valid(text) { // a run writes JSON, which may be too long for the YAML parser
		if converted, err = yamlToJSON(text); err != nil {
			return nil, err
		}
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, converted); err != nil {
		return nil, err
	}
	document, path := compact.Bytes(), "faults"
	if err := history.CheckVersion(history.VersionOf(document, "version"), fault.ScheduleVersion); err != nil {
		return nil, err
	}
	var reproducer struct{ Finding, Schedule json.RawMessage }
	isReproducer := json.Unmarshal(document, &reproducer) == nil && reproducer.Finding != nil
	if isReproducer {
		if reproducer.Schedule == nil {
			return nil, errors.New("this reproducer has no schedule; run it with 'sunder repeat'")
		}
		document, path = reproducer.Schedule, "schedule.faults"
	}
	if err := checkLengths(document); err != nil {
		return nil, err
	}
	var raw struct {
		Version *int              `json:"version"`
		Nodes   []string          `json:"nodes"`
		Every   fault.Duration    `json:"every"`
		Faults  []json.RawMessage `json:"faults"`
	}
	if err := strictly(document, &raw); err != nil {
		return nil, err
	}
	s := &fault.Schedule{Version: fault.ScheduleVersion, Nodes: raw.Nodes, Every: raw.Every, Required: isReproducer}
	if raw.Version != nil {
		s.Version = *raw.Version
	}
	for i, f := range raw.Faults {
		var item fault.Scheduled
		var words string
		if json.Unmarshal(f, &words) == nil {
			item, err = all.parseSentence(words)
		} else {
			err = cmp.Or(missingUnit(f), strictly(f, &item))
		}
		if err != nil {
			return nil, faultError(text, path, i, err)
		}
		if f := item.Fault; f != nil && f.Family == "" && len(f.Deeds) > 0 {
			f.Family = f.Deeds[0].Kind
		}
		item.Stream = history.CurrentNemesis(item.Stream)
		s.Faults = append(s.Faults, item)
	}
	return s, nil
}

func yamlToJSON(text []byte) ([]byte, error) {
	doc, err := yamlfile.Parse("", text)
	if err != nil {
		return nil, err
	}
	var value any
	if err := doc.Decode(&value); err != nil {
		return nil, err
	}
	return json.Marshal(value)
}

// unread discards a JSON value without allocating.
type unread struct{}

func (*unread) UnmarshalJSON([]byte) error { return nil }

// checkLengths refuses a schedule with too many nodes or faults, before any of them is held in memory.
func checkLengths(document []byte) error {
	var lists struct{ Nodes, Faults []unread }
	_ = json.Unmarshal(document, &lists) // decoding the schedule reports what else is wrong
	if n := len(lists.Faults); n > harness.MaxFaults {
		return fmt.Errorf("a schedule can have at most %d faults, got %d", harness.MaxFaults, n)
	}
	return harness.CheckSize(len(lists.Nodes), 0)
}

// missingUnit returns an error if a time of a fault is a bare number.
func missingUnit(fault json.RawMessage) error {
	var times struct{ At, For json.RawMessage }
	if json.Unmarshal(fault, &times) != nil {
		return nil //nolint:nilerr // decoding the fault reports it
	}
	for _, t := range []json.RawMessage{times.At, times.For} {
		if _, err := strconv.ParseFloat(string(t), 64); err == nil {
			return fmt.Errorf("the time %s has no unit: write %[1]ss", t)
		}
	}
	return nil
}

// faultError adds the fault's number to err, and its line unless the text is too large for the YAML parser.
func faultError(text []byte, path string, i int, err error) error {
	if doc, tooLarge := yamlfile.Parse("", text); tooLarge == nil {
		if line, _ := doc.Locate(fmt.Sprintf("%s[%d]", path, i)); line > 0 {
			return fmt.Errorf("line %d: fault %d: %w", line, i+1, err)
		}
	}
	return fmt.Errorf("fault %d: %w", i+1, err)
}

func strictly(text []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	err := d.Decode(into)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok { // its own text names Go's types
		return fmt.Errorf("%s cannot be this %s", cmp.Or(wrong.Field, "it"), wrong.Value)
	}
	return err
}

// sentence matches "at 5s when leader-elected kill n1 for 3s or until role-changed while n1 leads".
var sentence = regexp.MustCompile(
	`^(?:(at|after) (\S+) )?(?:when (\S+) )?(\S+)(?: (.+))? for (\S+)(?: or until (\S+))?(?: while (\S+) leads)?$`)

func (all Families) parseSentence(text string) (s fault.Scheduled, err error) {
	bad := func(err error) (fault.Scheduled, error) { return s, fmt.Errorf("%q: %w", text, err) }
	words := strings.Fields(text)
	if len(words) >= 5 && !slices.Contains([]string{"at", "after", "when"}, words[0]) {
		return bad(fmt.Errorf(`a fault must begin with "at", "after" or "when", got %q`, words[0]))
	}
	parts := sentence.FindStringSubmatch(strings.Join(words, " "))
	if parts == nil || parts[1]+parts[3] == "" {
		return bad(errors.New(`a fault is written like "at 5s isolate leader for 3s" or "when leader-elected kill for 1s"`))
	}
	at, what, sel, hold := parts[2], parts[4], parts[5], parts[6]

	s = fault.Scheduled{Stream: "schedule", Relative: parts[1] == "after", Leader: parts[8]}
	if err := cmp.Or(s.At.UnmarshalText([]byte(cmp.Or(at, "0s"))), s.For.UnmarshalText([]byte(hold))); err != nil {
		return bad(err)
	}
	if s.When, err = optionalTrigger(parts[3]); err != nil {
		return bad(err)
	}
	if s.Until, err = optionalTrigger(parts[7]); err != nil {
		return bad(err)
	}
	pick, err := all.Pick(what, sel)
	if err != nil {
		return bad(err)
	}
	// The names are swapped after the choice, when the chosen node may no longer be a follower.
	if s.Leader != "" && selector.Mentions(strings.ReplaceAll(sel, " ", "-"), selector.Follower) {
		return bad(fmt.Errorf(`"follower" is chosen when the fault begins; leave out "while %s leads", or name the node`,
			s.Leader))
	}
	s.Pick = &pick
	return s, nil
}

func optionalTrigger(text string) (*fault.Trigger, error) {
	if text == "" {
		return nil, nil
	}
	t, err := fault.ParseTrigger(text)
	return &t, err
}

// Pick returns the fault stream for what, which is a family, a variant or "family:variant". The argument sel is a
// target selector, a list of nodes ("n1,n3"), links ("from leader to follower"), or empty. For links, what may also be
// "cut".
func (all Families) Pick(what, sel string) (fault.Stream, error) {
	name, variant, shaped := strings.Cut(what, ":")
	words := strings.Fields(sel)
	isPath := len(words) > 0 && selector.IsPath(words[0])
	_, ownCut := all["cut"]
	switch cuts := what == "cut" && !ownCut; {
	case cuts && isPath:
		name = "partition"
	case cuts:
		return fault.Stream{}, fmt.Errorf(`cut needs links, which are written like %s`, selector.PathForms)
	case len(words) > 1 && !isPath:
		return fault.Stream{}, fmt.Errorf(`%q is not one selector; a fault is written like "delay:2s follower" or `+
			`"kill n1,n3", and links like %s`, sel, selector.PathForms)
	}
	if _, ok := all[name]; !ok && !shaped {
		having := slices.DeleteFunc(all.Names(), func(f string) bool { return !slices.Contains(all[f].Variants, name) })
		if slices.Contains(having, "partition") { // hold has the same variants
			having = []string{"partition"}
		}
		if len(having) > 0 { // "torn" is a plain power failure, not one at a failpoint
			plain := slices.IndexFunc(having, func(f string) bool { return all[f].Detail == nil })
			name, variant = having[max(plain, 0)], name
		}
	}
	if f := all[name]; f.timed != nil {
		f.New = f.timed.nemesis
		all = maps.Clone(all)
		all[name] = f
	}
	spec := name
	if variant != "" {
		spec += ":" + variant
	}
	if sel != "" {
		spec += "@" + strings.ReplaceAll(strings.Join(words, "-"), ",", selector.Separator)
	}
	return all.parseStream(spec)
}
