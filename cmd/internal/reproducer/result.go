package reproducer

import (
	"cmp"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/bugreport"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/reports"
)

// A Result is a reproducer with its evidence.
type Result struct {
	Reproducer
	// Hit is a try of it that has shown the finding. It is zero if nothing has reproduced that.
	Hit Try
	// Doubtful names the parts that remain, although the finding has also shown without them. Untried names those
	// without which no try was judged.
	Doubtful, Untried []string
	// Made counts all tries.
	Made int

	round round
}

// Write writes the reproducer, and the report for the server's maintainers, into a directory.
func (r Result) Write(dir string) error {
	if err := r.Reproducer.Write(filepath.Join(dir, File)); err != nil {
		return err
	}
	var report bugreport.Report
	if len(r.round.steps) > 0 {
		report.Steps, report.Every = r.round.schedule()
	}
	return r.writeIssue(dir, r.Hit, report)
}

// WriteIssue writes the report for the server's maintainers into the directory of a try that has shown the finding.
// The report gives the reproducer's rate, so remove one that was measured on another server.
func (r Reproducer) WriteIssue(hit Try) error {
	run, err := Open(hit.Dir, hit.Hit)
	if err != nil {
		return err
	}
	var report bugreport.Report
	if r.Schedule == nil { // the last faults of its nemesis
		const most = 10
		for _, s := range run.round.steps[max(0, len(run.round.steps)-most):] {
			report.Steps = append(report.Steps, fault.Scheduled{At: s.At, For: s.For, Leader: s.Leader, Fault: s.Fault})
		}
		return r.writeIssue(hit.Dir, hit, report)
	}

	file, err := r.encode()
	if err != nil {
		return err
	}
	schedule, err := nemesis.Default().ParseSchedule(file)
	if err != nil {
		return err
	}
	report.Every = time.Duration(schedule.Every)
	nodes := run.Test.Nodes
	for _, s := range schedule.Faults {
		if s.Fault == nil { // a sentence leaves choices to the nemesis, so the report gives one example
			view := fault.View{Nodes: nodes, Up: nodes, Leaders: []string{cmp.Or(s.Leader, nodes[0])}}
			s.Leader = view.Leaders[0]
			s.Fault = s.Pick.Nemesis.Next(rand.New(rand.NewPCG(1, 1)), view)
		}
		if s.Fault == nil { // it needs more of a cluster than that view has; the report still quotes the reproducer
			return r.writeIssue(hit.Dir, hit, bugreport.Report{})
		}
		report.Steps = append(report.Steps, s)
	}
	return r.writeIssue(hit.Dir, hit, report)
}

// writeIssue completes a report that has its steps, and writes it into a directory.
func (r Reproducer) writeIssue(dir string, hit Try, report bugreport.Report) error {
	file, err := r.encode()
	if err != nil {
		return err
	}
	report.Reproducer = string(file)
	report.TargetFlags = r.Flags["target-flag"]
	report.Dir, report.Signature = hit.Dir, hit.Hit
	report.Hits, report.Tries = r.Rate.Hits, r.Rate.Tries
	report.Necessary = r.Necessary

	var text strings.Builder
	if err := report.Write(&text); err != nil {
		return fmt.Errorf("write %s: %w", bugreport.File, err)
	}
	return reports.ReplaceFile(filepath.Join(dir, bugreport.File), func(w io.Writer) error {
		_, err := io.WriteString(w, secret.Mask(text.String()))
		return err
	})
}
