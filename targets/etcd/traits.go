package etcd

import (
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

var _ interface {
	target.TraitReporter
	target.ReleaseTraits
} = (*Target)(nil)

// Traits implements [target.TraitReporter].
//
// Of the feature gates of 3.6 and 3.7, only FastLeaseKeepAlive adds legal answers. LeaseCheckpoint and
// LeaseCheckpointPersist keep an election from extending a lease, on which no checker relies. StopGRPCServiceOnDefrag,
// PriorityRequest and the two corruption checks only change which calls end with an error.
// TxnModeWriteWithSharedBuffer and SetMemberLocalAddr are invisible to clients.
func (t *Target) Traits() map[history.Trait]bool {
	return t.TraitsOf(append([]string{t.Version}, t.Others...))
}

// TraitsOf is like [Target.Traits], for the versions that the members turn out to run.
func (t *Target) TraitsOf(versions []string) map[history.Trait]bool {
	hasGate := slices.ContainsFunc(versions, func(text string) bool {
		release, _, _ := strings.Cut(text, "+")
		return semver.Compare(semver.MajorMinor(release), "v3.7") >= 0
	})
	retention := t.setting("auto-compaction-retention")
	return map[history.Trait]bool{
		history.FastKeepAlive:  hasGate && !t.turnsOff("FastLeaseKeepAlive"),
		history.AutoCompaction: retention != "" && retention != "0",
		history.CustomLimits:   t.setting("max-txn-ops") != "" || t.setting("max-request-bytes") != "",
		history.KnownSettings:  t.config != nil || t.setting("config-file") == "",
	}
}

// turnsOff reports whether the user's settings turn off a feature gate.
func (t *Target) turnsOff(gate string) (off bool) {
	for pair := range strings.SplitSeq(t.setting("feature-gates"), ",") {
		if name, value, _ := strings.Cut(pair, "="); strings.TrimSpace(name) == gate {
			on, err := strconv.ParseBool(strings.TrimSpace(value))
			off = err == nil && !on
		}
	}
	return off
}
