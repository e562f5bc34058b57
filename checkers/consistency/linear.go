package consistency

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/internal/register"
	"github.com/sunder-dev/sunder/harness/history"
)

// linear checks that the operations on each key are linearizable (Herlihy and Wing 1990): they have a total order that
// respects real time and is legal for a register. Linearizability is local, so each key is checked separately, by the
// fastest engine that is exact for it (package register; docs/reference/checking.md).
type linear struct {
	checking.Options
	// model is [modelRegister] to skip keys of other data types. Otherwise such keys are an error.
	model string
}

const pleaseReport = "that is a bug in sunder; please report it with this history"

// maxTimelines is how many keys are always explained. The others are classified for up to maxClassify, and explained
// only if they show a new anomaly.
const (
	maxTimelines = 3
	maxClassify  = 5 * time.Second
)

// maxExplain limits the time to minimize and confirm violations. For this, the checker may exceed its time limit by a
// tenth plus minMargin.
const (
	maxExplain = 30 * time.Second
	minMargin  = 500 * time.Millisecond
)

// firstConfigs limits the configurations that a search visits in the first round, so that one hard key does not delay
// the easy ones.
const firstConfigs = 1 << 16

func (l linear) Check(ctx context.Context, h *history.History) checking.Result {
	start := time.Now()
	keys, err := registers(h, l.Initial, l.model)
	if err != nil {
		return unreadable(h, err)
	}
	if len(keys) == 0 {
		return checking.Result{Reason: checking.TestedTooLittle, Why: "there are no operations on registers"}
	}
	timed, stop := context.WithDeadline(ctx, start.Add(l.Time))
	defer stop()
	w := newWitness(h, history.ValueOf(l.Initial))
	decisions := l.decide(timed, keys, w)

	var bad, open []int
	ops, definite, written, readBack, left := 0, 0, 0, 0, 0
	for i, k := range keys {
		ops += len(k.ops)
		for j := range k.ops {
			o := &k.ops[j]
			if o.Action == register.Write || o.Action == register.Swap {
				written++
			}
			if o.Return == register.Never {
				continue
			}
			definite++
			if o.Action == register.Read && o.Value != register.Absent || o.Action == register.Swap && o.Old != register.Absent {
				readBack++
			}
		}
		switch decisions[i].Result {
		case porcupine.Illegal:
			bad = append(bad, i)
		case porcupine.Ok:
		default:
			open = append(open, i)
			left += len(k.ops)
		}
	}
	tally := checking.NewTally(ops, "operation", nil).WithUndecided(left)
	switch {
	case len(bad) > 0:
		ctx, stop := context.WithDeadline(ctx, start.Add(l.Time+l.Time/10+minMargin))
		defer stop()
		return withRemarks(checkutil.WithCaveat(h, l.explain(ctx, h, w, keys, decisions, bad)), h)
	case len(open) > 0:
		return tally.Unknownf("%s", describeUndecided(keys, decisions, open))
	}
	if i := slices.IndexFunc(keys, func(k *keyHistory) bool { return k.falseMismatch > 0 }); i >= 0 {
		return checking.Unknownf(
			"event %d: a compare-and-set failed as a mismatch, but reports that it found the expected value; "+
				"the store or its client is wrong", keys[i].falseMismatch-1)
	}
	switch {
	case definite == 0:
		return checking.Result{Reason: checking.TestedTooLittle,
			Why: "no operation is known to have taken effect, so nothing was checked: give " +
				"calls more time (--op-timeout)"}
	case written == 0:
		return checking.Unknownf("nothing was written, so %s proved nothing: let clients write, too",
			prose.Count(ops, "operation")).Because(checking.TestedTooLittle)
	case readBack == 0:
		return checking.Unknownf("no value that was written was ever read back, so %s proved nothing: let clients read the "+
			"keys that they write", prose.Count(ops, "operation")).Because(checking.TestedTooLittle)
	}
	r := tally.Passf("%s on %s are linearizable (%s); the order was verified by replay",
		prose.Count(ops, "operation"), prose.Count(len(keys), "key"), describeEngines(decisions))
	if l.CrossCheck && !l.Live {
		r = l.crossCheck(timed, r, w, keys, decisions)
	}
	return withRemarks(r, h)
}

// withRemarks appends the history's remarks, which name input that sunder may have misinterpreted.
func withRemarks(r checking.Result, h *history.History) checking.Result {
	for _, remark := range h.Remarks() {
		r.Why += "; " + remark
	}
	return r
}

// decide checks keys in parallel: first all of them with a small limit, and then the remaining ones, the smallest
// first. Workers share the memory, so a key that exceeds its share is finally checked alone.
func (l linear) decide(ctx context.Context, keys []*keyHistory, w *witness) []register.Decision {
	decisions := make([]register.Decision, len(keys))
	var done atomic.Int64
	round := func(which []int, configs, workers int) {
		last := configs == 0 && workers == 1
		limits := register.Limits{Configs: configs, Memory: max(1, int64(l.Memory)/int64(workers))}
		var next atomic.Int64
		var wait sync.WaitGroup
		for range workers {
			wait.Go(func() {
				for n := next.Add(1); int(n) <= len(which); n = next.Add(1) {
					i := which[n-1]
					decisions[i] = decideSafely(ctx, keys[i], l.Engine, limits, w)
					if !l.CrossCheck {
						decisions[i].Order = nil // it may be long, and is no longer needed
					}
					settled := last || !decisions[i].Limited
					if settled && l.Progress != nil {
						l.Progress("linear", int(done.Add(1)), len(keys))
					}
				}
			})
		}
		wait.Wait()
	}
	all := make([]int, len(keys))
	for i := range all {
		all[i] = i
	}
	round(all, firstConfigs, min(runtime.GOMAXPROCS(0), len(all)))

	settled := func(i int) bool { return !decisions[i].Limited }
	hard := slices.DeleteFunc(all, settled)
	slices.SortStableFunc(hard, func(a, b int) int { return cmp.Compare(len(keys[a].ops), len(keys[b].ops)) })
	if workers := min(runtime.GOMAXPROCS(0), len(hard)); workers > 1 && ctx.Err() == nil {
		round(hard, 0, workers)
		hard = slices.DeleteFunc(hard, settled)
	}
	if ctx.Err() == nil {
		round(hard, 0, 1)
	}
	return decisions
}

// decideSafely checks one key, and verifies the order that the engine returns. It recovers from panics, because it runs
// on a worker goroutine, out of the reach of [checking.checkSafely].
func decideSafely(
	ctx context.Context, k *keyHistory, engine checking.Engine, limits register.Limits, w *witness,
) (d register.Decision) {
	defer func() {
		if p := recover(); p != nil {
			d = register.Decision{Result: porcupine.Unknown, Engine: engine, Why: fmt.Sprintf("the engine crashed: %v", p)}
		}
	}()
	d = k.decide(ctx, w.h, engine, limits)
	if d.Result == porcupine.Ok {
		if err := w.replays(k, d.Order); err != nil {
			why := fmt.Sprintf("the order that was found is not legal (%v): %s", err, pleaseReport)
			return register.Decision{Result: porcupine.Unknown, Engine: d.Engine, Why: why}
		}
	}
	return d
}

// describeUndecided lists the keys that no engine has decided, with their sizes and the reasons.
func describeUndecided(keys []*keyHistory, decisions []register.Decision, open []int) string {
	var list []string
	for _, i := range open[:min(len(open), 5)] {
		list = append(list, fmt.Sprintf("%s (%s, engine %s: %s)",
			prose.Key(keys[i].name), prose.Count(len(keys[i].ops), "operation"), decisions[i].Engine, decisions[i].Why))
	}
	if len(open) > len(list) {
		list = append(list, "…")
	}
	return fmt.Sprintf("%d of %s are undecided: %s", len(open), prose.Count(len(keys), "key"), strings.Join(list, ", "))
}

func describeEngines(decisions []register.Decision) string {
	n := make(map[checking.Engine]int)
	for _, d := range decisions {
		n[d.Engine]++
	}
	var used []string
	for _, e := range checking.Engines() {
		switch {
		case n[e] > 0 && len(n) == 1:
			used = append(used, fmt.Sprintf("by engine %s", e))
		case n[e] > 0:
			used = append(used, fmt.Sprintf("%d by engine %s", n[e], e))
		}
	}
	return strings.Join(used, ", ")
}

// explain minimizes the histories of the keys that are not linearizable.
func (l linear) explain(
	ctx context.Context, h *history.History, w *witness, keys []*keyHistory, decisions []register.Decision, bad []int,
) checking.Result {
	ctx, stop := context.WithTimeout(ctx, maxExplain)
	defer stop()
	r := checking.Result{Verdict: checking.Invalid}
	limits := register.Limits{Configs: firstConfigs, Memory: max(1, int64(l.Memory))}
	var refuted []string
	shown := 0
	classifying, stopClassifying := context.WithTimeout(ctx, maxClassify)
	defer stopClassifying()
	for _, i := range bad {
		optional := shown >= maxTimelines
		ctx := ctx
		if optional {
			ctx = classifying
		}
		k, d := keys[i], decisions[i]
		proof := l.prove(ctx, k, d, limits)
		if optional && ctx.Err() != nil {
			break
		}
		judged := w.judge(ctx, proof)
		if judged == porcupine.Ok {
			refuted = append(refuted, fmt.Sprintf("engine %s and porcupine differ on %s of %s: %s",
				d.Engine, prose.Count(len(proof.Ops), "operation"), prose.Key(k.name), pleaseReport))
			continue
		}
		v := newRegisterViolation(h, k, proof, newTimeline(ctx, h, k, d, proof))
		v.line.Confirmed = judged == porcupine.Illegal
		v = l.clarify(ctx, w, v, d, limits)
		v.line.Initial = l.Initial
		line, finding := v.line, v.finding()
		if optional && ctx.Err() != nil { // a proof that was cut off may be classified wrongly
			continue
		}
		same := slices.IndexFunc(r.Findings, func(f checking.Finding) bool { return f.Anomaly.Name == finding.Anomaly.Name })
		if optional && same >= 0 {
			r.Findings[same].Repeat(finding)
			continue
		}
		line.Anomaly = &finding.Anomaly
		shown++
		if shown == 1 {
			r.Why = whyNotLinearizable(line)
		}
		r.Ops = append(r.Ops, finding.Events()...)
		r.Findings = append(r.Findings, finding)
		r.Attach = append(r.Attach, checking.Attach(checking.KindTimeline, line)...)
	}
	if shown == 0 {
		return checking.Result{Reason: checking.InternalError, Why: strings.Join(refuted, "; ")}
	}
	if more := len(bad) - len(refuted) - 1; more > 0 {
		verb := "are"
		if more == 1 {
			verb = "is"
		}
		r.Why += fmt.Sprintf("; %d more of %d keys %s not linearizable either", more, len(keys), verb)
	}
	if len(refuted) > 0 {
		r.Why += "; and " + strings.Join(refuted, "; ")
	}
	return r
}

// prove minimizes a violation. It leaves a third of the time to confirm the proof and to find legal alternatives.
func (l linear) prove(ctx context.Context, k *keyHistory, d register.Decision, limits register.Limits) register.Proof {
	if end, ok := ctx.Deadline(); ok {
		var stop context.CancelFunc
		ctx, stop = context.WithTimeout(ctx, time.Until(end)*2/3)
		defer stop()
	}
	return register.Prove(ctx, k.ops, d, limits)
}
