// Package checkflags has the flags that say how a history is checked, and warns of signatures that cannot match.
package checkflags

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/target"
)

// Flags are shared by run, check and report.
type Flags struct {
	time       time.Duration
	memory     mebibytes
	engine     engineFlag
	model      modelFlag
	known      knownBugsFlag
	Accept     Accept
	thresholds thresholdsFlag
}

// Add declares the flags.
func (f *Flags) Add(flags *pflag.FlagSet) {
	f.engine = engineFlag(checking.DefaultOptions().Engine)
	flags.DurationVar(&f.time, "check-timeout", checking.DefaultOptions().Time, "time limit of each checker")
	f.memory = mebibytes(checking.DefaultOptions().Memory >> 20)
	flags.Var(&f.memory, "check-memory",
		"memory limit of each checker in MiB; a run ends its load before its check would need more")
	flags.Var(&f.engine, "engine",
		"linearizability algorithm: "+cmdline.Join(checking.Engines())+"; auto picks the fastest exact one for each key")
	flags.Var(&f.model, "consistency-model", "model that transactions must satisfy: "+cmdline.Join(serial.Models())+
		" (default: the one that the history records, or "+string(serial.StrictSerializable)+")")
	f.known = nameKnownBugs
	flags.Var(&f.known, "known-bugs", "how to treat upstream bugs that have no fix in the target's release series: "+
		"name (avoid or name them), tolerate (also exit with 0), fail (provoke them), or fail:ID,... for single bugs")
	flags.Var(&f.Accept, "accept", "YAML file of findings that do not fail a run, each with a signature and a reason")
	flags.Var(&f.thresholds, "threshold",
		"limits that the run must keep, such as 'failover.max<3s' or 'downtime{kill}.median<1s'")
}

// AppliesTo returns an error if a flag was given that none of the named checkers would use.
func (f *Flags) AppliesTo(names []string) error {
	if f.model != "" && !slices.Contains(names, "cycles") {
		return fmt.Errorf("--consistency-model applies to transactions, but the checkers of this test are %s; "+
			"remove the flag, or use a workload with transactions", strings.Join(names, ", "))
	}
	return nil
}

// AppliesToTest is [Flags.AppliesTo] for the checkers of a test's workloads, if they name any.
func (f *Flags) AppliesToTest(test *harness.Test) error {
	var names []string
	for _, w := range test.AllWorkloads() {
		if judged, ok := w.Workload.(target.CheckerSelector); ok {
			names = append(names, judged.Checkers()...)
		}
	}
	if names == nil {
		return nil
	}
	return f.AppliesTo(names)
}

// Options returns the checkers' options. A long check reports its progress to w.
func (f *Flags) Options(w io.Writer) checking.Options {
	return checking.Options{
		Time:     f.time,
		Memory:   uint64(f.memory) << 20,
		Engine:   checking.Engine(f.engine),
		Progress: console.CheckProgress(w),

		ConsistencyModel: serial.Model(f.model),
		Accepted:         f.Accept.bugs(),
		Thresholds:       f.thresholds,
		FailOnKnownBugs:  f.known == failOnKnownBugs,
		FailOnBugs:       f.known.ids(),
	}
}

// thresholdsFlag is a list of thresholds; it implements [pflag.Value].
type thresholdsFlag []string

func (t *thresholdsFlag) String() string { return strings.Join(*t, ",") }
func (t *thresholdsFlag) Type() string   { return "strings" }

func (t *thresholdsFlag) Set(list string) error {
	for text := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		if err := liveness.CheckThreshold(text); err != nil {
			return err
		}
		*t = append(*t, strings.TrimSpace(text))
	}
	return nil
}

// mebibytes is an amount of memory above 0; it implements [pflag.Value].
type mebibytes uint64

func (m *mebibytes) String() string { return strconv.FormatUint(uint64(*m), 10) }
func (m *mebibytes) Type() string   { return "uint" }

func (m *mebibytes) Set(text string) error {
	n, err := strconv.ParseUint(text, 10, 43) // 2^43 MiB are 2^63 bytes, which a uint64 can hold
	if err != nil || n == 0 {
		return errors.New("use a positive number of MiB")
	}
	*m = mebibytes(n)
	return nil
}

// engineFlag is the name of an engine; it implements [pflag.Value].
type engineFlag checking.Engine

func (e *engineFlag) String() string { return string(*e) }
func (e *engineFlag) Type() string   { return "string" }

func (e *engineFlag) Set(name string) error {
	if !slices.Contains(checking.Engines(), checking.Engine(name)) {
		return fmt.Errorf("use one of %s", cmdline.Join(checking.Engines()))
	}
	*e = engineFlag(name)
	return nil
}

// modelFlag is the name of a consistency model, or empty; it implements [pflag.Value].
type modelFlag serial.Model

func (m *modelFlag) String() string { return string(*m) }
func (m *modelFlag) Type() string   { return "string" }

func (m *modelFlag) Set(name string) (err error) {
	var model serial.Model
	if name != "" { // the default, which a run records like any other value
		model, err = serial.ParseModel(name)
	}
	*m = modelFlag(model)
	return err
}
