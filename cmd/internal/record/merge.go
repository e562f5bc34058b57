package record

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/kballard/go-shellquote"

	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/foreign"
)

// A Part is a directory to merge.
type Part struct {
	Dir string
	Record
}

// LoadParts loads the directories of jobs, or directories that contain them. It is an error if one is missing or
// repeated, or if shards do not belong together. A directory without results is not: its record has a problem.
func LoadParts(ctx context.Context, sys System, dirs []string) (parts []Part, err error) {
	for _, given := range dirs {
		for _, dir := range expand(given) {
			if info, err := os.Stat(dir); err != nil || !info.IsDir() {
				return nil, fmt.Errorf("%s: %w", dir, errors.Join(err, fs.ErrNotExist))
			}
			p := Part{Dir: dir}
			if p.Record, err = Load(ctx, sys, dir); err != nil {
				return nil, err
			}
			for _, other := range parts {
				if err := other.conflict(p.Record); err != nil {
					return nil, fmt.Errorf("%s and %s %w", other.Dir, dir, err)
				}
			}
			parts = append(parts, p)
		}
	}
	return parts, nil
}

// conflict says why two records cannot be merged. The error's subject is their directories.
func (r Record) conflict(other Record) error {
	for _, a := range r.Jobs {
		for _, b := range other.Jobs {
			switch {
			case a.Name == "" || a.Name != b.Name:
			case a.Started.Equal(b.Started) && a.Shard == b.Shard && a.Elapsed == b.Elapsed: // otherwise one was resumed
				return fmt.Errorf("are the same part of %s", a.Name)
			case a.Shards != b.Shards:
				return fmt.Errorf("split %s into %d and %d parts, so their runs overlap",
					a.Name, max(a.Shards, 1), max(b.Shards, 1))
			case a.Shards == 0: // each is complete, and keeps its own outcomes
			case a.Shard == b.Shard && !a.sameShard(b.Plan):
				return fmt.Errorf("are the same part of %s, but have different tests", a.Name)
			default:
				if err := a.Tested.conflict(b.Tested); err != nil {
					return fmt.Errorf("are parts of %s, but tested different things: %w", a.Name, err)
				}
			}
		}
	}
	return nil
}

// expand returns the subdirectories of dir if it is not a part but contains one, and otherwise dir. A container without
// a shell cannot list them with a wildcard.
func expand(dir string) []string {
	entries, err := os.ReadDir(dir)
	var below []string
	for _, e := range entries {
		if !e.Type().IsRegular() { // a link may lead to a part
			below = append(below, filepath.Join(dir, e.Name()))
		}
	}
	if err != nil || Exists(dir) || !slices.ContainsFunc(below, Exists) {
		return []string{dir}
	}
	return below
}

// SuiteTickets returns the tickets of the file that the suite of some parts has named. ok is false unless all parts
// have the same ones.
func SuiteTickets(parts []Part) (tickets []tracking.Ticket, ok bool) {
	for _, p := range parts {
		if len(p.Jobs) == 0 || p.Jobs[0].Name == "" { // it has left nothing
			continue
		}
		if !p.Background.OfSuite || ok && !reflect.DeepEqual(tickets, p.Background.Tickets) {
			return nil, false
		}
		tickets = p.Background.Tickets
		ok = true
	}
	return tickets, ok
}

// CheckMerge returns an error if the output directory, which need not exist, overlaps a part. A merge would then copy
// its own copies, or write over its input.
func CheckMerge(out string, parts []Part) error {
	for _, p := range parts {
		if contains(p.Dir, out) || contains(out, p.Dir) {
			return fmt.Errorf("the output directory %s and the part %s must not contain each other", out, p.Dir)
		}
	}
	return nil
}

// contains reports whether path is dir or lies below it. It compares files, because links give them several names.
func contains(dir, path string) bool {
	top, err := os.Stat(dir)
	if err != nil {
		return false
	}
	for !exists(path) && path != filepath.Dir(path) {
		path = filepath.Dir(path)
	}

	var below fs.FileInfo
	for ; ; path += "/.." { // filepath.Join would remove a link instead of following it
		info, err := os.Stat(path)
		if err != nil || os.SameFile(info, below) { // the root is its own parent
			return false
		}
		if os.SameFile(info, top) {
			return true
		}
		below = info
	}
}

// Merge makes the directory's record the concatenation of the parts', and copies their runs. It then calls more, which
// may write further files, and ends like [Dir.Finish]. more and show may be nil. If [CheckMerge] fails, Merge writes
// nothing, and the result has that error.
func (d *Dir) Merge(ctx context.Context, parts []Part, more func() error, show func(Result)) Result {
	if err := CheckMerge(d.Path, parts); err != nil {
		refused := Record{Merged: true}
		refused.Problems = append(refused.Problems, Problem("merge", err))
		return refused.Result()
	}

	merged := Record{Merged: true}
	taken := map[string]bool{}
	moves := make([]move, len(parts))
	for i, p := range parts {
		names, err := Subdirs(p.Dir)
		if err != nil {
			merged.Problems = append(merged.Problems, Damage(p.Dir, err))
		}
		moves[i] = newMove(d.Path, names, taken)
		for _, j := range p.Jobs {
			merged.Jobs = append(merged.Jobs, moves[i].job(j))
		}
		merged.Problems = append(merged.Problems, p.Problems...)
		merged.Warnings = append(merged.Warnings, p.Warnings...)
	}

	if merged.Result().Started.IsZero() && len(merged.Jobs) > 0 { // no shard has left anything, but it is a night
		merged.Jobs[0].Started = time.Now()
	}
	merged.Background = d.recall(merged)
	for _, p := range parts {
		if d.Nights.Memory == nil {
			merged.Background.Inherit(p.Background.Known)
		}
	}

	// The results come first, because copying takes long and may fill the disk. Only their second write must succeed.
	d.record = merged
	d.record.Problems = append(slices.Clip(merged.Problems),
		Problem("merge", errors.New("the merge has not finished, so reports may be missing")))
	_ = errors.Join(d.save(), d.publish())

	for i, p := range parts {
		var err error
		for _, name := range moves[i].old {
			err = errors.Join(err, d.System.Copy(filepath.Join(d.Path, moves[i].dir(name)), filepath.Join(p.Dir, name)))
		}
		if err != nil {
			merged.Problems = append(merged.Problems,
				Problem(p.Dir, fmt.Errorf("some of its files could not be copied: %w", err)))
		}
	}
	d.record = merged
	d.writeReports(ctx)

	var err error
	if more != nil {
		err = more()
	}
	return d.report(errors.Join(err, d.save()), show)
}

// A move gives the directories of a part new names in out.
type move struct {
	out   string
	old   []string
	names map[string]string
}

// newMove chooses names that are not taken, and takes them.
func newMove(out string, old []string, taken map[string]bool) move {
	m := move{out: out, old: old, names: map[string]string{}}
	for _, name := range old {
		free := name
		for n := 2; taken[free] || exists(filepath.Join(out, free)); n++ {
			free = fmt.Sprintf("%s-%d", name, n)
		}
		taken[free] = true
		m.names[name] = free
	}
	return m
}

// dir returns the new path of a directory, or "" if the part lacks it.
func (m move) dir(path string) string {
	top, rest, _ := strings.Cut(path, string(filepath.Separator))
	if m.names[top] == "" {
		return ""
	}
	return filepath.Join(m.names[top], rest)
}

func (m move) dirs(paths []string) (moved []string) {
	for _, path := range paths {
		moved = append(moved, m.dir(path))
	}
	return moved
}

// job returns a copy of a job with the new names.
func (m move) job(j Job) Job {
	j.Earlier = m.dirs(j.Earlier)
	j.Foreign = m.dirs(j.Foreign)
	j.Attempts = slices.Clone(j.Attempts)
	for i, a := range j.Attempts {
		j.Attempts[i].Dir = m.dir(a.Dir)
		if j.Kind == Search {
			j.Attempts[i].Command = Relocate(a.Command, m.out, m.names)
		}
	}
	j.Remarks = slices.Clone(j.Remarks)
	for i, r := range j.Remarks {
		j.Remarks[i].Command = Relocate(r.Command, m.out, m.names)
	}
	return j
}

// Relocate points a command to the ledger and the schedule that a merge has copied into out. names has the new names
// of the copied directories.
func Relocate(command, out string, names map[string]string) string {
	words, err := shellquote.Split(command)
	if err != nil {
		return command
	}
	flag := ""
	for i, word := range words {
		prefix, path := "", word
		if strings.HasPrefix(word, "--") {
			flag, path, _ = strings.Cut(word, "=")
			prefix = flag + "="
		}
		elements := strings.Split(path, "/")
		for k, name := range elements {
			if names[name] != "" && (flag == "--ledger" || flag == "--schedule" || i == 2 && words[1] == "repeat") {
				word = prefix + filepath.Join(out, names[name], filepath.Join(elements[k+1:]...))
			}
		}
		words[i] = foreign.Quote(word)
	}
	return strings.Join(words, " ")
}
