package consistency

import (
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/serial"
)

// Checkers returns the checkers of this package, by name.
func Checkers() map[string]checking.Entry {
	stores := &replayCache{}
	return map[string]checking.Entry{
		"linear": {
			About:  "the operations on each key are linearizable; linear:register skips keys without register operations",
			Models: []string{modelRegister},
			Live:   checking.LiveCalls,
			New:    hinting(func(o checking.Options, model string) checking.Checker { return linear{o, model} }),
			Facts: checking.Facts{
				Subject:         checking.Linearizability,
				FindsLostWrites: true,
				Anomalies: []string{
					checking.StaleRead, checking.ConflictingReads, checking.ReadInversion, checking.StaleCompare,
					checking.LostWrite, checking.StaleOrLost, checking.RevertedValue, checking.RepeatedWrite,
					checking.LostUpdate, checking.DirtyRead, checking.RejectedWrite, checking.PhantomValue,
					checking.NotLinearizable,
				},
				Variants: []string{"after-late-answers"}, // given by a known bug; see precondition.LateAnswers
			},
		},
		"sequential": {
			About: "the operations on all keys have one order that keeps the order of each client's calls at one node",
			New:   hinting(func(o checking.Options, _ string) checking.Checker { return sequential{o} }),
			Facts: checking.Facts{
				Anomalies: []string{
					checking.NotSequential, checking.LostUpdate, checking.DirtyRead, checking.PhantomValue,
				},
			},
		},
		"eventual": {
			About: "reads return only written values, members agree in the end, and no acknowledged write is lost",
			New:   hinting(func(o checking.Options, _ string) checking.Checker { return eventual{o} }),
			Facts: checking.Facts{
				FindsLostWrites: true,
				Anomalies: []string{
					checking.LostWrite, checking.NoConvergence, checking.DirtyRead, checking.PhantomValue,
				},
			},
		},
		"session": {
			About: "stale reads by one client at one node are monotonic; also measures their staleness",
			New:   func(o checking.Options, _ string) checking.Checker { return session{o} },
			Facts: checking.Facts{Anomalies: []string{checking.NonMonotonicRead}},
		},
		"set": {
			About: "an element that was added to a set appears exactly once in every later read; set:eventual allows " +
				"stale reads",
			Models: []string{checkutil.ModelEventual},
			Live:   checking.LiveCalls,
			New:    func(o checking.Options, model string) checking.Checker { return set{o, model} },
			Facts: checking.Facts{
				FindsLostWrites: true,
				Anomalies: []string{
					checking.LostElement, checking.StaleElement, checking.PhantomElement, checking.FailedElement,
					checking.DuplicateElement,
				},
			},
		},
		"counter": {
			About:  "a read of a counter includes every acknowledged add, and none twice; counter:eventual allows stale reads",
			Models: []string{checkutil.ModelEventual},
			Live:   checking.LiveCalls,
			New:    func(o checking.Options, model string) checking.Checker { return counter{o, model} },
			Facts: checking.Facts{
				FindsLostWrites: true,
				Anomalies:       []string{checking.LostAdd, checking.StaleCount, checking.PhantomCount},
			},
		},
		"bank": {
			About:  "the balances of every read add up to the same total; bank:overdraft allows negative balances",
			Models: []string{modelOverdraft},
			Live:   checking.LiveCalls,
			New:    func(o checking.Options, model string) checking.Checker { return bank{o, model} },
			Facts: checking.Facts{
				FindsLostWrites: true,
				Anomalies: []string{
					checking.WrongTotal, checking.NegativeBalance, checking.WrongAccounts, checking.WrongBalance,
				},
			},
		},
		"cycles": {
			About: "transactions on lists or registers are strictly serializable, or satisfy --consistency-model",
			Live:  checking.LiveWhole,
			New:   hinting(func(o checking.Options, _ string) checking.Checker { return cycles{o} }),
			Facts: checking.Facts{
				Subject:         checking.Linearizability,
				FindsLostWrites: true,
				Anomalies:       transactionAnomalies(),
			},
			Refine: func(f checking.Facts, _ string, consistency serial.Model) checking.Facts {
				if consistency != "" && consistency != serial.StrictSerializable {
					return checking.Facts{Anomalies: f.Anomalies}
				}
				return f
			},
		},
		"kv": {
			About: "all responses of a store with revisions match one order of changes that respects real time",
			Live:  checking.LiveWhole,
			New:   func(o checking.Options, _ string) checking.Checker { return revisions{o, stores} },
			Facts: checking.Facts{
				Subject:         checking.Linearizability,
				FindsLostWrites: true,
				Anomalies:       []string{checking.WrongAnswer, checking.StaleRead},
				OpenVariants:    true,
			},
		},
		"watch": {
			About: "a watch receives every change from its start revision on, exactly once and in order",
			Live:  checking.LiveWhole,
			New:   func(o checking.Options, _ string) checking.Checker { return watches{o, stores} },
			Facts: checking.Facts{
				Subject:      checking.Watches,
				Anomalies:    []string{checking.BrokenWatch},
				OpenVariants: true,
			},
		},
		"tree": {
			About: "all responses of Consul's key-value API, including refusals and indices, are linearizable per tree of keys",
			New:   func(o checking.Options, _ string) checking.Checker { return tree{o} },
			Facts: checking.Facts{
				Subject:         checking.Linearizability,
				FindsLostWrites: true,
				Anomalies:       []string{checking.WrongAnswer, checking.IndexRegression},
				OpenVariants:    true,
				Needs: []checking.Need{
					{Signature: "tree/index-regression", HiddenBy: []string{excuse.OldTombstone.Name}},
				},
			},
		},
		"wakeup": {
			About: "clients that wait for a key to change are notified, as long as no fault is active",
			New:   func(o checking.Options, _ string) checking.Checker { return wakeup{o} },
			Facts: checking.Facts{
				Subject: checking.Watches,
				Anomalies: []string{
					checking.MissedWakeup, checking.StaleRead, checking.WrongAnswer, checking.PhantomValue,
				},
				OpenVariants: true,
			},
		},
		"restore": {
			About: "a cluster that is restored from a snapshot has every write that was acknowledged before it",
			New:   func(o checking.Options, _ string) checking.Checker { return restore{o} },
			Facts: checking.Facts{
				Anomalies: []string{
					checking.LostWrite, checking.DirtyRead, checking.PhantomValue, checking.DivergedState,
				},
			},
		},
	}
}
