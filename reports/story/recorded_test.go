package story

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// The histories are from real runs with a known cause, cut down to one key and the time around the violation. The first
// event of each has the command that recorded it.
func TestRecordedViolations(t *testing.T) {
	cases := []struct {
		file, checker, anomaly string
		class                  Class
		// proof has the node and the label of each event, and "!" before the culprit.
		proof string
		// cause is what the story must say about the known cause.
		cause string
	}{
		{"two-votes", "leader", checking.DoubleLeader, DoubleLeader, "n3 won term 25; !n2 also won term 25", "n1 voted for both. It restarted between the votes."},
		{"redis-lease", "leader:single", checking.LeadersAtOnce, LeadersAtOnce, "n1 claimed to lead; !n2 also claimed to lead; n1 still claimed to lead", "n1 was cut off from n2 n3"},
		{"quorum-minus-one", "state", checking.DivergedState, DivergedState, "n3 had hash b4053ae7eb1bf87d for index 438; !n5 had hash 2b2d25b38f620b2d for index 438", "n1 won term 11 with a log that lacked entries"},
		{"ack-before-fsync-set", "monotonic", checking.ForgottenTerm, ForgottenTerm, "n3 was in term 1; !n3 was in term 0", "n1, n2 and n3 were killed"},
		{"ack-before-fsync-set", "set", checking.LostElement, LostWrite, "n1 add 1; !n1 read, without 1", "n3 fell from term 1 to term 0"},
		{"ack-before-fsync-set", "state", checking.DivergedState, DivergedState, "n1 had hash 7bfae81514d73457 for index 9; !n1 had hash 113bf78a2241471c for index 9", "n1 had one state for index 9"},
		{"vote-stale-log", "linear", checking.LostWrite, LostWrite, "n2 write 90005; n1 cas 90005 -> 280007; !n2 read -> 90005", "n3 won term 4 with a log that was behind that of its voter n2"},
		{"retry-is-new-write", "linear", checking.RepeatedWrite, RepeatedWrite, "n1 read -> 160035; n1 write 690010; n1 write 160035; !n1 read -> 160035", "160035 was written once"},
		{"retry-is-new-cas", "linear", checking.RepeatedWrite, RepeatedWrite, "!n2 cas 400004 found 380014", "which only this operation writes"},
		{"retry-is-new-rejected", "linear", checking.RejectedWrite, NotLinearizable, "!n3 read -> 440020; n2 cas 620009 found 630008", "applied and then evaluated again"},
		{"apply-twice", "linear", checking.RevertedValue, NotLinearizable, "n2 write 2990007; n1 write 3220008; !n5 read -> 2990007", "the older write took effect again"},
		{"cas-compares-early", "linear", checking.LostUpdate, LostUpdate, "n1 write 80010; n1 cas 80010 -> 90010; !n3 cas 80010 -> 60003", "80010 was replaced twice"},
		{"no-on-step-down", "linear", checking.DirtyRead, DirtyRead, "n1 write 300016 (failed); !n3 read -> 300016", "n3 won term 2"},
		{"dirty-read", "linear", checking.ReadInversion, StaleRead, "n2 write 2430004; n2 write 2440004; n2 read -> 2440004; !n3 read -> 2430004", "before its write was acknowledged"},
		{"read-unconfirmed", "linear", checking.StaleRead, StaleRead, "n2 write 390022; n3 write 20023; !n4 read -> 390022", "n4 won term 82"},
		{"etcd-serializable", "linear", checking.StaleRead, StaleRead, "n2 write 20005 (version 51); n3 write 40015 (version 54); !n1 read -> 20005 (version 51)", "n3 won term 2"},
		{"etcd-serializable-kv", "kv", checking.StaleRead, StaleRead, "n2 transaction (delete key k07); !n1 read keys from k00 to k06", "n1 answered from revision 186"},
		{"apply-twice-append", "cycles", checking.DuplicateElement, NotSerializable, "n1 T1: append 1660001 to 5; !n3 T2: read 5: [… 3460006 1320002 1330002 2080004 2110004 1360002]", "Repeated write: 1660001"},
		{"paused-holder", "mutex", checking.DoubleHolder, DoubleHolder, "c1 acquired, token 2; !c5 acquired, token 3; c1 learned that it had lost it", "c1 was paused"},
		{"client-go-token", "fencing", checking.DuplicateToken, StaleToken, "c5 acquired, token 2; c5 learned that it had lost it; !c5 acquired, token 2", "got it again"},
		{"redis-lease", "lease", checking.BrokenLease, BrokenLease, "n2 grant 140005; n3 keepalive 140005; !n2 read -> null", "1.107 s too early"},
		{"etcd-no-fsync", "log", checking.Panic, Panic, "", "n1, n2 and n3 lost power"},
	}
	files, err := filepath.Glob(filepath.Join("testdata", "recorded", "*"))
	require.NoError(t, err)
	var used []string
	for _, c := range cases {
		path := filepath.Join("testdata", "recorded", c.file+".jsonl.zst")
		used = append(used, path)
		t.Run(c.file+" "+c.checker, func(t *testing.T) {
			h, _, err := history.ReadFile(path)
			require.NoError(t, err)
			require.NoError(t, h.Notes().Err())
			results, err := checkers.Default().Run(t.Context(), h, []string{c.checker}, checking.Options{})
			require.NoError(t, err)
			s := Of(h, results)
			require.NotNil(t, s, results[0].Why)
			require.Equal(t, c.class, s.Class, s.Headline)
			require.Equal(t, c.anomaly, s.Anomaly)
			require.Contains(t, s.Headline+s.Lines(), c.cause)
			requireFromProof(t, h, results, s)
			if c.proof == "" {
				return
			}
			var proof []string
			f := results[0].Findings[0]
			for _, e := range f.Proof {
				mark := ""
				if e.Culprit {
					mark = "!"
					require.Equal(t, e.Node, f.Nodes[0])
				}
				proof = append(proof, mark+e.Node+" "+e.Label)
			}
			require.Equal(t, c.proof, strings.Join(proof, "; "))
		})
	}
	require.Subset(t, used, files, "every history has a case")
}
