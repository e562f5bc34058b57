package coordination

import (
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/serial"
)

// Checkers returns the checkers of this package, by name.
func Checkers() map[string]checking.Entry {
	return map[string]checking.Entry{
		"leader": {
			About:  "each term has at most one leader; leader:single checks that at most one node leads at any time",
			Models: []string{modelSingle},
			Live:   checking.LiveNotes,
			New: func(o checking.Options, model string) checking.Checker {
				if model == modelSingle {
					return single{o}
				}
				return leader{o}
			},
			Facts: checking.Facts{
				Subject:   checking.OneLeaderPerTerm,
				Internal:  true,
				Anomalies: []string{checking.DoubleLeader},
			},
			Refine: func(f checking.Facts, model string, _ serial.Model) checking.Facts {
				if model == modelSingle {
					f.Subject = checking.OneLeaderAtATime
					f.Anomalies = []string{checking.LeadersAtOnce}
				}
				return f
			},
		},
		"mutex": {
			About: "no two clients hold the same lock or leadership at once, as seen by the clients and the resource",
			Live:  checking.LiveWhole,
			New:   func(o checking.Options, _ string) checking.Checker { return mutex{o} },
			Facts: checking.Facts{Subject: checking.LeasesAndLocks, Anomalies: []string{checking.DoubleHolder}},
		},
		"fencing": {
			About: "fencing tokens increase with each holder, and the resource never accepts an old token after a newer one",
			Live:  checking.LiveWhole,
			New:   func(o checking.Options, _ string) checking.Checker { return fencing{o} },
			Facts: checking.Facts{
				Subject:   checking.LeasesAndLocks,
				Anomalies: []string{checking.StaleToken, checking.DuplicateToken, checking.LowerToken},
			},
		},
		"lease": {
			About: "a leased key exists until its lease expires, and disappears within a bounded time after that",
			Live:  checking.LiveWhole,
			New:   func(o checking.Options, _ string) checking.Checker { return lease{o} },
			Facts: checking.Facts{
				Subject:      checking.LeasesAndLocks,
				Anomalies:    []string{checking.BrokenLease, checking.PhantomValue},
				OpenVariants: true,
			},
		},
	}
}
