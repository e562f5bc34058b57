package liveness

import "github.com/sunder-dev/sunder/checkers/checking"

// Checkers returns the checkers of this package, by name.
func Checkers() map[string]checking.Entry {
	return map[string]checking.Entry{
		"log": {
			About: "no node logs a panic, data corruption or a data race",
			Live:  checking.LiveNotes,
			New:   func(o checking.Options, _ string) checking.Checker { return logs{live: o.Live} },
			Facts: checking.Facts{
				Subject:      checking.CleanLogs,
				Internal:     true,
				Anomalies:    []string{checking.Panic},
				OpenVariants: true,
				Needs:        []checking.Need{{Signature: panicPrefix + "warning-data-race", Instrument: checking.RaceDetector}},
			},
		},
		"recovery": {
			About: "the healed cluster serves again in time, including writes and locks",
			New:   func(o checking.Options, _ string) checking.Checker { return recovery{o} },
			Facts: checking.Facts{
				Subject:      checking.Recovery,
				Anomalies:    []string{checking.NoRecovery, checking.NoRestart},
				OpenVariants: true,
			},
		},
		"upgrade": {
			About: "a rolling upgrade or downgrade reached every member, and the cluster adopted the version",
			New:   func(checking.Options, string) checking.Checker { return upgrade{} },
			Facts: checking.Facts{Anomalies: []string{checking.StuckUpgrade}},
		},
		"progress": {
			About: "the run tested enough: sufficient load, every fault took effect, and the final reads succeeded",
			New:   func(o checking.Options, _ string) checking.Checker { return progress{o} },
			Facts: checking.Facts{Subject: checking.Thoroughness},
		},
		"stats": {
			About: "every kind of operation succeeded at least once, also during faults; reports counts and latencies",
			New:   func(checking.Options, string) checking.Checker { return stats{} },
			Facts: checking.Facts{Subject: checking.Thoroughness},
		},
	}
}
