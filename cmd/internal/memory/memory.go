// Package memory is the directory that outlives a night. It has the findings of all nights with their evidence, the
// reports of the latest nights, the ledgers of searches, and the page that shows them.
//
// Package tracking decides the state of a finding. This package only stores it, in plain files that survive a CI cache.
package memory

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/dirlock"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// The contents of the directory. The state is written twice, so that one damaged file costs nothing.
const (
	File        = "memory.json"
	backupFile  = "memory.backup.json"
	nightsDir   = "nights"
	findingsDir = "findings"
	ledgersDir  = "ledgers"
)

// version is the version of the format of [File].
const version = 2

// These bound the state. Open findings are never forgotten.
const (
	maxNights      = 1000
	detailedNights = 30 // of each job, with the status of each test case
	maxClosed      = 300
)

// retired is the time after which a job that has not run is forgotten. A job may run weekly.
const retired = 8 * 24 * time.Hour

// state is the content of [File].
type state struct {
	Version int     `json:"version"`
	Rows    []row   `json:"rows"`
	Nights  []night `json:"nights"` // oldest first
	// Latest has, by the name of its job, the last result without its findings and its passed outcomes.
	Latest map[string]reports.Suite `json:"latest"`
	// Rates say how often each job has shown each signature, and so how much of it a ticket covers.
	Rates []tracking.Rate `json:"rates,omitempty"`
	// Inputs has the server and the settings of each test case in its last night.
	Inputs []tracking.Inputs `json:"inputs,omitempty"`
	// Sizes has the bytes of each stored run or night, by its directory.
	Sizes map[string]int64 `json:"sizes"`
	// Aliases has the other names that a job may give a class of test cases. Only a migration adds some.
	Aliases map[string][]string `json:"aliases,omitempty"`

	// deadLinks says that the links of the stored pages have yet to be repaired.
	deadLinks bool
}

type row struct {
	tracking.Row
	// Added is the night that last changed it. Before has its findings as they were until then. With them, a night that
	// is added again replaces itself.
	Added  string        `json:"added"`
	Before tracking.Rows `json:"before,omitempty"`
}

// unsafe matches what a name of a file must not contain.
var unsafe = regexp.MustCompile(`[^A-Za-z0-9._+-]+|^\.+`)

func evidenceOf(e tracking.Example) string { return filepath.Join(findingsDir, e.ID) }

// Options say how a job uses a memory.
type Options struct {
	// Limit is the size of the directory, in bytes.
	Limit int64
	// ReadOnly is set for a shard, whose merge adds the night.
	ReadOnly bool
	// Waiting, if set, is called if another job has locked the memory.
	Waiting func()
	// Patience limits the wait for other jobs. The default is an hour.
	Patience time.Duration
}

// A Memory implements [record.Memory].
type Memory struct {
	Options
	state
	path string
	sys  record.System
	// unusable says why nothing may be written.
	unusable error
	unlock   func() error
	warnings []string
}

// Open locks and reads a memory, and waits for a while if another job has it. It does not fail, because no fault of the
// memory may keep a night from running: [Memory.Recall] has its warnings, and [Memory.Keep] its error.
func Open(ctx context.Context, sys record.System, path string, o Options) *Memory {
	m := &Memory{Options: o, path: path, sys: sys, unlock: func() error { return nil }}
	if !o.ReadOnly {
		m.unusable = m.lock(ctx)
	}
	m.read()
	if m.Latest == nil {
		m.Latest = map[string]reports.Suite{}
	}
	if m.writable() {
		m.takeStock()
		if m.deadLinks {
			m.repairEarlierLinks()
		}
		m.completeNights(ctx)
	}
	return m
}

func (m *Memory) writable() bool { return !m.ReadOnly && m.unusable == nil }

func (m *Memory) lock(ctx context.Context) error {
	if err := os.MkdirAll(m.path, 0o755); err != nil {
		return err
	}
	page, _ := os.ReadFile(filepath.Join(m.path, reports.IndexFile)) // there may be none
	page = bytes.Trim(page, "\x00")                                  // as after a power failure
	if !bytes.HasPrefix(page, []byte(pageStart)) && !strings.HasPrefix(pageStart, string(page)) {
		return fmt.Errorf("its %s is not the page of a memory; give --memory a directory of its own", reports.IndexFile)
	}

	unlock, err := dirlock.Try(m.path)
	if errors.Is(err, dirlock.ErrHeld) {
		if m.Waiting != nil {
			m.Waiting()
		}
		waiting, cancel := context.WithTimeout(ctx, cmp.Or(m.Patience, time.Hour))
		defer cancel()
		unlock, err = dirlock.Lock(waiting, m.path)
	}
	if err == nil {
		m.unlock = unlock
	}
	return err
}

// Newer returns the error that says that a newer sunder has written the memory, or else nil.
func (m *Memory) Newer() error {
	if errors.Is(m.unusable, history.ErrNewer) {
		return m.unusable
	}
	return nil
}

// Close unlocks the directory.
func (m *Memory) Close() error { return m.unlock() }

func (m *Memory) warn(format string, args ...any) {
	m.warnings = append(m.warnings, fmt.Sprintf(format, args...))
}

// read reads the first copy of the state that is whole, and sets damaged ones aside.
func (m *Memory) read() {
	for _, name := range []string{File, backupFile} {
		path := filepath.Join(m.path, name)
		switch s, err := readState(path); {
		case errors.Is(err, history.ErrNewer):
			m.unusable = err
			m.warn("%v", err)
			return
		case err == nil:
			m.state = s
			return
		case !errors.Is(err, fs.ErrNotExist):
			m.warn("%s is damaged: %v", path, err)
			if m.writable() {
				m.unusable = m.sys.Copy(path+".damaged", path)
			}
		}
	}
	m.warn("the directory %s has no earlier nights, so every finding is new. Unless this is the first night, "+
		"make sure that the job keeps that directory", m.path)
}

func readState(path string) (s state, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return s, err
	}
	var head struct{ Version int }
	switch err = json.Unmarshal(text, &head); {
	case err != nil:
	case head.Version > version:
		err = fmt.Errorf("%s: %w", path, history.CheckVersion(head.Version, version))
	case head.Version == 1:
		s, err = migrate(text)
	default:
		err = json.Unmarshal(text, &s)
	}
	return s, cmp.Or(err, s.validate())
}

func (s state) validate() error {
	if s.Version < 1 || s.Latest == nil || s.Sizes == nil {
		return errors.New("it lacks the fields of a memory")
	}
	all := rowsOf(s.Rows)
	for _, r := range s.Rows {
		all = append(all, r.Before...)
	}
	for _, r := range all {
		for _, e := range r.Examples() {
			if e.ID == "" || unsafe.MatchString(e.ID) {
				return fmt.Errorf("%q is not the name of a run", e.ID)
			}
		}
	}
	return all.Validate()
}

// Recall implements [record.Memory].
func (m *Memory) Recall(dir, night string, classes map[string][]string) record.Background {
	b := record.Background{Evidence: relative(dir, filepath.Join(m.path, findingsDir)), Warnings: m.warnings}
	b.Rows = rowsOf(m.before(night))
	b.Rates = m.Rates
	b.Inputs = m.Inputs
	anyJob := slices.Concat(slices.Collect(maps.Values(classes))...)
	for _, r := range b.Rows {
		for i := range r.Sources {
			s := &r.Sources[i]
			tonight := classes[s.Job]
			if !m.isActive(s.Job) {
				s.Job = ""
				tonight = anyJob
			}
			s.Class = m.classAmong(tonight, s.Class)
		}
		for _, e := range r.Examples() {
			e.Class = m.classAmong(classes[e.Job], e.Class)
		}
	}
	return b
}

// classAmong returns the name that a stored class of test cases has among tonight's: its own, or else an alias.
func (m *Memory) classAmong(tonight []string, stored string) string {
	for _, alias := range m.Aliases[stored] {
		if slices.Contains(tonight, alias) && !slices.Contains(tonight, stored) {
			return alias
		}
	}
	return stored
}

// rowsOf returns copies that can be changed.
func rowsOf(stored []row) (rows tracking.Rows) {
	for _, r := range stored {
		rows = append(rows, r.Clone())
	}
	return rows
}

// before returns the rows without what a night has added to them.
func (m *Memory) before(night string) (all []row) {
	for _, r := range m.Rows {
		if r.Added != night {
			all = append(all, r)
			continue
		}
		for _, earlier := range r.Before {
			all = append(all, row{Row: earlier})
		}
	}
	return all
}

// relative returns the path from one directory to another.
func relative(from, to string) string {
	absFrom, fromErr := filepath.Abs(from)
	absTo, toErr := filepath.Abs(to)
	path, err := filepath.Rel(absFrom, absTo)
	if errors.Join(fromErr, toErr, err) != nil {
		return to
	}
	return path
}

// Keep implements [record.Memory].
func (m *Memory) Keep(dir string, r record.Result, complete bool) error {
	var tried *ledger.Ledger
	if m.writable() {
		tried = m.mergedLedger(dir) // a newer one makes the memory unusable
	}
	if !m.writable() {
		return m.refusal()
	}

	named := r.Suite
	named.Name = r.Series
	n := nightOf(named, r.Tally)
	if !complete {
		n.Pending = relative(m.path, dir)
	}
	if r.Partial {
		named.Outcomes = slices.Concat(named.Outcomes, m.leftOut(n))
		n.Status = named.Worst()
	}
	if r.FormerDefaults {
		m.addAliasesOf(r.Rows, n)
	}
	m.forgetFailures(n, r.Merged)
	m.addNight(n, named)
	m.addFindings(r.Night, m.relocated(r.Rows))
	if r.Rates != nil {
		m.Rates = r.Rates
	}
	if r.Inputs != nil {
		m.Inputs = r.Inputs
	}

	// The state comes first, because the copies may fill the disk.
	err := errors.Join(m.save(File), m.storeEvidence(dir, r.Rows), m.storeLedger(tried))
	if complete {
		err = errors.Join(err, m.storeNight(n, dir, r))
	}
	return errors.Join(err, m.prune(), m.publish())
}

// refusal returns the error of a night that is not added. It is nil for a shard.
func (m *Memory) refusal() error {
	if m.ReadOnly {
		return nil
	}
	return fmt.Errorf("the night was not added to %s: %w", m.path, m.unusable)
}

// publish writes the state and the page. A page that cannot be replaced is removed, because it may be green.
func (m *Memory) publish() error {
	err := errors.Join(m.save(File), m.save(backupFile))
	page := filepath.Join(m.path, reports.IndexFile)
	if pageErr := m.sys.Replace(page, m.writePage); pageErr != nil {
		return errors.Join(err, pageErr, m.sys.Remove(page))
	}
	return err
}

func (m *Memory) save(name string) error {
	m.Version = version
	return m.sys.Replace(filepath.Join(m.path, name), func(w io.Writer) error {
		return json.NewEncoder(w).Encode(m.state)
	})
}

// addFindings replaces the rows that a night has changed, and forgets the oldest inactive ones.
func (m *Memory) addFindings(night string, rows tracking.Rows) {
	m.Rows = m.before(night)
	for _, r := range rows {
		m.addRow(night, r)
	}

	slices.SortStableFunc(m.Rows, func(a, b row) int { return b.Night.Compare(a.Night) })
	closed := 0
	m.Rows = slices.DeleteFunc(m.Rows, func(r row) bool {
		if r.Active() {
			return false
		}
		closed += len(r.Findings)
		return closed > maxClosed
	})
}

// addRow puts a row after the others, and takes its findings out of them, also under their former signatures.
func (m *Memory) addRow(night string, r tracking.Row) {
	added := row{Row: r.Stored(), Added: night}
	others := m.Rows[:0]
	for _, old := range m.Rows {
		shared, rest := tracking.Rows{old.Row}.Cut(r)
		added.Before = append(added.Before, shared...)
		if shared != nil {
			_, old.Before = old.Before.Cut(r)
		}
		if rest != nil {
			old.Row = rest[0]
			others = append(others, old)
		}
	}
	m.Rows = append(others, added)
}

// relocated returns rows whose examples have left tonight's record, with the paths that their files have in the memory.
func (m *Memory) relocated(rows tracking.Rows) (moved tracking.Rows) {
	for _, r := range rows {
		r = r.Clone()
		for _, e := range r.Examples() {
			if e.Dir != "" {
				e.Command = record.Relocate(e.Command, m.absolute(), map[string]string{e.Dir: evidenceOf(*e)})
				e.Dir = ""
			}
		}
		moved = append(moved, r)
	}
	return moved
}

// absolute returns the path of the memory for a command, which may be run in any directory.
func (m *Memory) absolute() string {
	path, err := filepath.Abs(m.path)
	if err != nil {
		return m.path
	}
	return path
}
