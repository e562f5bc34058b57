package targetset

import (
	"reflect"

	"github.com/sunder-dev/sunder/harness/target"
)

// optional embeds the optional interfaces of a target, so that reflection can list them.
type optional struct {
	target.APIReporter
	target.Accelerable
	target.Adaptive
	target.Adviser
	target.AlarmParser
	target.AliasParser
	target.Attachable
	target.BallastStorer
	target.CaveatReporter
	target.CheckerSelector
	target.ClaimParser
	target.ClientFlagger
	target.ClientLimiter
	target.CompanionHost
	target.ConsistencyReporter
	target.CredentialProvider
	target.DefaultsProvider
	target.DirectCaller
	target.FaultExcluder
	target.FleetRequirer
	target.Hasher
	target.HazardReporter
	target.Initializer
	target.LeaderMover
	target.LeaderServed
	target.LoadParser
	target.LockProvider
	target.LogCompactor
	target.MajorityServer
	target.MembershipChanger
	target.Namer
	target.OperationLocator
	target.Operator
	target.OrderedStarter
	target.PartHasher
	target.PastHasher
	target.PlacementReceiver
	target.PromotionDelayer
	target.QuotaAlarmer
	target.RequestRelay
	target.Builder
	target.ReadinessParser
	target.RejectionParser
	target.Restorable
	target.RoleProvider
	target.SettingsReporter
	target.Sharded
	target.SizeChecker
	target.StackDumper
	target.StatusReporter
	target.StepParser
	target.StockTimeoutSetter
	target.StorageReader
	target.Tappable
	target.TimingReporter
	target.TraitReporter
	target.UncheckedReporter
	target.Upgradable
	target.UpstreamBugLister
	target.VersionReporter
	target.VoterReporter
	target.Warner
	target.VoterKeeper
	target.LibraryReporter
	target.MistakeReporter
	target.ReleaseTraits
	target.StatusQuoter
}

// Features returns the names of the optional interfaces that a target implements.
func Features(t target.Target) (names []string) {
	for field := range reflect.TypeFor[optional]().Fields() {
		if reflect.TypeOf(t).Implements(field.Type) {
			names = append(names, field.Name)
		}
	}
	return names
}
