package nodehost

import (
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// maxCause limits the length of a cause, which may quote another program.
const maxCause = 200

// RuleOut returns a record of those lacking capabilities that a run wanted, or nil if it wanted none of them.
func RuleOut(wanted []capability.Name, why string, lacking ...capability.Name) []history.RuledOut {
	var faults, names []string
	for _, c := range lacking {
		if slices.Contains(wanted, c) {
			faults = append(faults, faultsOf(c))
			names = append(names, string(c))
		}
	}
	if len(names) == 0 {
		return nil
	}

	why, _, _ = strings.Cut(why, "\n")
	return []history.RuledOut{{
		Faults: strings.Join(slices.Compact(faults), " or "), Capabilities: names, Why: foreign.Printable(why, maxCause),
	}}
}

func faultsOf(c capability.Name) string {
	switch c {
	case capability.NodeDisk, capability.NodeFileNames:
		return "power failures or disk faults"
	case capability.NodeClock:
		return "clock faults"
	case capability.NodeFailpoint:
		return "failpoints"
	default:
		return string(c) + " faults"
	}
}

// ByChoice marks records whose cause is the run's options or its server, and returns them.
func ByChoice(all []history.RuledOut) []history.RuledOut {
	for i := range all {
		all[i].ByChoice = true
	}
	return all
}
