package reports

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
)

func TestExpectationsIgnoreRulesThatTheyDoNotName(t *testing.T) {
	both := []string{"stored", "wire"}
	s := Summary{
		Verdict: checking.Invalid, Why: "a write was lost",
		Violated: []string{"linear", "wire"}, Signatures: []string{"linear/lost-write"},
		Subjects: map[string]checking.Subject{"wire": checking.RaftRules},
	}
	for _, tt := range []struct {
		expect  Expectation
		ignores []string
		met     bool
	}{
		{"valid", nil, false},
		{"invalid", nil, true},
		{"invalid:linear", both, true},
		{"invalid:linear,wire", both[:1], true},
		{"invalid:wire", both[:1], false},
		{"invalid:linear,stored", both[1:], false},
		{"finds:linear/lost-write", both, true},
		{"finds:stored/diverged-log", both[1:], false},
	} {
		require.ElementsMatch(t, tt.ignores, tt.expect.IgnoresAmong(checkers.Default()), tt.expect)
		require.Equal(t, tt.met, tt.expect.Unmet(s) == "", tt.expect)
	}
}

// The signature that every data race had in earlier releases still stands for all of them.
func TestTheSignatureOfAnyRace(t *testing.T) {
	s := Summary{Verdict: checking.Invalid, Signatures: []string{"log/panic/warning-data-race/f-and-g"}}
	require.Empty(t, Expectation("finds:log/panic/warning-data-race").Unmet(s))
	require.NotEmpty(t, Expectation("finds:log/panic").Unmet(s))
	require.NotEmpty(t, Expectation("lacks:log/panic/warning-data-race").Unmet(s))
	require.NotEmpty(t, Expectation("lacks:log/panic").Unmet(s))
}

func TestJudge(t *testing.T) {
	const stale = "linear/stale-read"
	type change func(*Summary)
	invalid := func(s *Summary) {
		s.Verdict = checking.Invalid
		s.Violated = []string{"linear"}
		s.Signatures = []string{stale}
	}
	unknown := func(r checking.Reason) change {
		return func(s *Summary) {
			s.Verdict = checking.Unknown
			s.Reason = r
			s.Missed = r == checking.BugMissed
		}
	}
	cut := func(s *Summary) { s.CutShort = true }
	exit := func(s *Summary) { s.Exits = []liveness.Exit{{Node: "n1"}} }
	planted := func(s *Summary) { s.Bug = "stale-read" }
	tolerated := func(s *Summary) { s.Tolerated = []string{stale} }
	unconfirmed := func(s *Summary) {
		s.Complete = []string{"log"}
		s.Partial = map[string]checking.Reason{"progress": checking.TestedTooLittle}
	}

	for i, tt := range []struct {
		expect  Expectation
		run     []change
		trouble string
		status  Status
		reason  checking.Reason
	}{
		{"valid", nil, "", Passed, ""},
		{"valid", nil, "disk full", Broken, ""},
		{"valid", []change{invalid, cut, exit}, "disk full", Failed, ""},
		{"valid", []change{unknown("")}, "", Unknown, checking.Undecided},
		{"valid", []change{unknown(checking.CutShort), cut}, "", NotRun, checking.CutShort},
		{"valid", []change{unknown(checking.NodeExited), cut, exit}, "", Unknown, checking.NodeExited},
		{"invalid", nil, "", Failed, ""},
		{"invalid", []change{invalid}, "disk full", Broken, ""},
		{"invalid", []change{invalid, cut}, "", NotRun, checking.CutShort},
		{"invalid", []change{invalid, exit}, "", Unknown, checking.NodeExited},
		{"invalid", []change{invalid, exit, planted}, "", Passed, ""},
		{"invalid", []change{unknown(checking.BugMissed), planted}, "", Failed, checking.BugMissed},
		{"", []change{unknown(checking.BugMissed), planted}, "", Unknown, checking.BugMissed},
		{"", []change{invalid, planted}, "", Passed, ""},
		{"invalid:log", []change{invalid, cut}, "", Failed, ""},
		{"invalid:linear,log", []change{invalid, cut}, "", NotRun, checking.CutShort},
		{"finds:log/panic/x", []change{invalid, cut}, "", NotRun, checking.CutShort},
		{"finds:log/panic/x", []change{invalid}, "", Failed, ""},
		{"lacks:" + stale, []change{invalid, cut}, "", Failed, ""},
		{"lacks:" + stale, []change{tolerated}, "", Failed, ""},
		{"lacks:log/panic", []change{invalid, unconfirmed}, "", Unknown, checking.TestedTooLittle},
		// The migration infers which checkers were complete.
		{"lacks:log/panic", []change{invalid}, "", Passed, ""},
		{"lacks:linear/lost-write", []change{invalid}, "", Unknown, checking.StoppedAtFinding},
	} {
		s := Summary{Verdict: checking.Valid, Why: "a sentence"}
		for _, apply := range tt.run {
			apply(&s)
		}
		s.migrate([]checking.Result{{Checker: "linear", Verdict: s.Verdict}, {Checker: "log", Verdict: checking.Valid}})
		status, reason, _ := tt.expect.Judge(s, tt.trouble)
		require.Equal(t, tt.status, status, "case %d", i)
		require.Equal(t, tt.reason, reason, "case %d", i)
		if tt.trouble == "" {
			require.Equal(t, status == Passed, tt.expect.Unmet(s) == "", "case %d", i)
		}
	}
}

func TestLacksNeedsACompleteCheck(t *testing.T) {
	h := recorded(t, "etcd-serializable")
	s := summarizePrefix(t, h, h.Len(), checking.Options{})
	for expect, want := range map[Expectation]Status{
		"lacks:log/panic":            Passed,
		"lacks:linear/stale-read":    Failed,
		"lacks:linear/phantom-value": Unknown, // it could follow a stale read of the same key
		"lacks:bank/wrong-total":     Unknown,
	} {
		status, _, why := expect.Judge(s, "")
		require.Equal(t, want, status, "%s: %s", expect, why)
	}
}

// The rest of the load might have shown what is missing.
func TestAShortenedRunProvesNoAbsence(t *testing.T) {
	s := Summary{Verdict: checking.Valid, Complete: []string{"linear"}, Shortened: "the load ended early"}
	for expect, want := range map[Expectation]Status{
		ExpectValid:               Passed,
		"lacks:linear/stale-read": Unknown,
		ExpectInvalid:             Unknown,
		"finds:linear/stale-read": Unknown,
	} {
		status, _, why := expect.Judge(s, "")
		require.Equal(t, want, status, "%s: %s", expect, why)
	}
}

func TestAShortenedRunWithAnotherViolation(t *testing.T) {
	s := Summary{
		Verdict: checking.Invalid, Violated: []string{"wire"}, Signatures: []string{"wire/double-vote"},
		Subjects: map[string]checking.Subject{"wire": checking.RaftRules}, Shortened: "the load ended early",
	}
	for expect, want := range map[Expectation]Status{
		ExpectValid:               Failed,
		"lacks:wire/double-vote":  Failed,
		"finds:wire/double-vote":  Passed,
		"finds:linear/stale-read": Unknown,
		"invalid:linear":          Unknown,
	} {
		status, _, why := expect.Judge(s, "")
		require.Equal(t, want, status, "%s: %s", expect, why)
	}
}

func TestAnUnprovedFindingLeavesItsAbsenceUnknown(t *testing.T) {
	const signature = "kv/wrong-answer/keys-only-without-lease"
	proved := checking.Finding{Signature: signature}
	unproved := checking.Finding{Signature: signature, Unproved: true}
	for _, c := range []struct {
		expect    Expectation
		tolerated []checking.Finding
		want      Status
	}{
		{"lacks:" + signature, []checking.Finding{unproved}, Unknown},
		{"lacks:kv/wrong-answer", []checking.Finding{unproved}, Unknown},
		{"lacks:" + signature, []checking.Finding{proved, unproved}, Failed},
		{"lacks:kv/stale-read", []checking.Finding{unproved}, Passed},
		{ExpectValid, []checking.Finding{unproved}, Passed},
	} {
		s := Summary{Verdict: checking.Valid, Complete: []string{"kv"}, Tolerated: []string{signature}}
		s.Unproved = Run{Results: []checking.Result{{Tolerated: c.tolerated}}}.unproved()
		status, _, why := c.expect.Judge(s, "")
		require.Equal(t, c.want, status, "%s: %s", c.expect, why)
	}
}

func TestAUsersCheckerOfRaftsRulesIsIgnoredToo(t *testing.T) {
	s := Summary{Verdict: checking.Invalid, Violated: []string{"linear", "own"}}
	require.NotEmpty(t, Expectation("invalid:linear").Unmet(s))
	s.Subjects = Run{Results: []checking.Result{{Checker: "own", Subject: checking.RaftRules}}}.subjects()
	require.Empty(t, Expectation("invalid:linear").Unmet(s))
}

func TestAPlantedBugExcusesNoError(t *testing.T) {
	s := Summary{
		Verdict: checking.Invalid, Bug: "two-votes", Signatures: []string{"leader/double-leader"}, Conditions: &Conditions{},
	}
	for trouble, want := range map[string]Status{"": Passed, "a container cannot be removed": Broken} {
		status, _, _ := Expectation("finds:leader/double-leader").Judge(s, trouble)
		require.Equal(t, want, status, trouble)
	}
}
