package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/harness/target"
)

// describePlan prints what a run would do. It does not ask whether the fleet works, because that starts processes.
func describePlan(w io.Writer, p *spec.Plan) error {
	if p.Mode != nil {
		return p.Mode.Describe(w, p.Test)
	}
	introducePlan(console.New(w), p, true)
	console.New(w).UnverifiedSettings(p.Test.About.Settings)
	_, err := fmt.Fprintln(w, "This was a dry run: nothing was built or started.")
	return err
}

// introducePlan prints the target, fleet, duration and seed of the test.
func introducePlan(out console.Printer, p *spec.Plan, verbose bool) {
	t := p.Test
	out.Linef("Testing %s on %s (fleet %s) for %s with seed %d.",
		t.About.Target, prose.Count(t.Nodes, "node"), t.About.Fleet, spec.Duration(t), t.Seed)

	parts := fmt.Sprintf("Workload: %s (%s). Nemesis: %s.",
		strings.ReplaceAll(t.About.Workload, ",", ", "), prose.Count(t.Clients, "client"),
		t.About.Nemesis)
	if t.About.Bug != "" {
		parts += " Planted bug: " + t.About.Bug + "."
	}
	if t.Speed > 1 {
		parts += fmt.Sprintf(" The servers' clocks run %d times as fast.", t.Speed)
	}
	out.Linef("%s", parts)

	out.Settings(t.About.Settings, verbose)
	warnOfSettings(out, p)
	if verbose || p.FellBack {
		out.Linef("Fleet %s: %s.", t.About.Fleet, console.OneLine(p.Why))
	}

	switch _, serverFlags := p.Randomized["target-flag"]; {
	case len(p.Randomized) == 0 || p.Profile == spec.ProfileFixed:
	case verbose:
		out.Linef("Randomized from the seed: %s", p.RandomizedFlags())
	case serverFlags:
		out.Linef("Other settings, server flags included, are randomized; --verbose lists them.")
	case t.About.Settings != nil:
		out.Linef("The load is randomized, but no server setting is; --verbose has the details.")
	default:
		out.Linef("Other settings are randomized; --verbose lists them.")
	}
	if verbose {
		fmt.Fprintln(out, "With all settings:", console.EscapeLine(t.About.Command))
	}
	fmt.Fprintln(out)
}

// warnOfSettings prints the target's warnings.
func warnOfSettings(out console.Printer, p *spec.Plan) {
	for _, h := range p.Test.About.Hazards {
		out.Item("Warning: ", h.String()+".")
	}
	if w, ok := p.Test.Target.(target.Warner); ok {
		for _, warning := range w.Warnings() {
			out.Item("Warning: ", warning+".")
		}
	}
}
