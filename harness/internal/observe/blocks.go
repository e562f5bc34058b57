package observe

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/node"
)

// SaveProfile adds up the counters of the members in the file [failpoint.ProfileFile] of a directory, and records which
// failpoints are in the code that ran. It does nothing if their server has no counters. A node that cannot be asked is
// left out, so the profile may understate what ran, but never overstates it.
func SaveProfile(ctx context.Context, record Recorder, c *control.Cluster, dir string) error {
	const patience = 10 * time.Second
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	var sum failpoint.Profile
	var points []failpoint.Point
	for _, name := range c.Nodes() {
		n, ok := c.Node(name).(node.BlockCounter)
		if !ok {
			continue
		}
		p, err := n.Profile(ctx, sum.Program)
		if err != nil {
			continue
		}
		if err := sum.Add(p); err != nil {
			return err
		}
		if setter, ok := n.(node.FailpointSetter); ok && points == nil {
			points, _ = setter.Failpoints(ctx) // another member may answer
		}
	}
	if sum.Program == "" {
		return nil
	}

	blocks, err := sum.Blocks()
	if err != nil {
		return err
	}
	if len(points) > 0 {
		record.Note(history.FFailpoints, Encode(passedAmong(points, blocks, sum.Passes)))
	}
	return os.WriteFile(filepath.Join(dir, failpoint.ProfileFile), Encode(sum), 0o644)
}

// passedAmong sorts failpoints by whether their lines have run.
func passedAmong(points []failpoint.Point, blocks []failpoint.Block, passes []uint32) history.Failpoints {
	ran := map[string]bool{}
	for i, b := range blocks {
		for line := b.Line; line <= b.EndLine && passes[i] > 0; line++ {
			ran[b.File+":"+strconv.Itoa(line)] = true
		}
	}

	note := history.Failpoints{Passed: []string{}, Missed: []string{}, Numbered: map[string]string{}}
	for _, p := range points {
		if p.Rate > 0 || ran[p.Source] {
			note.Passed = append(note.Passed, p.Name)
		} else {
			note.Missed = append(note.Missed, p.Name)
		}
		if p.Numbered != "" {
			note.Numbered[p.Numbered] = p.Name
		}
	}
	slices.Sort(note.Passed)
	slices.Sort(note.Missed)
	return note
}
