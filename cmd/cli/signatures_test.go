package cli

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/checkflags"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/reports"
)

func TestMisspeltExpectations(t *testing.T) {
	a := app{Catalogue: Default()}
	for _, expect := range []string{
		"invalid:threshold", "finds:threshold/exceeded-threshold/failover", "lacks:cycles/g-single-realtime",
		"finds:leader:single/leaders-at-once", "lacks:linear:register/stale-read", "lacks:log/panic",
	} {
		require.NoError(t, reports.Expectation(expect).Check(a.Checkers))
		require.Empty(t, reports.Expectation(expect).Doubts(a.Checkers))
	}
	for expect, want := range map[string]string{
		"invalid:linaer":                  `unknown checker "linaer"`,
		"lacks:linaer/stale-read":         `unknown checker "linaer"`,
		"lacks:linear/stale-raed":         `no anomaly "stale-raed"`,
		"finds:log/stale-read":            `no anomaly "stale-read"`,
		"lacks:wire/missing-quorum/comit": `no variant "comit"`,
		"lacks:log/panic/":                "is not a signature",
	} {
		require.ErrorContains(t, a.try([]string{"--expect", expect}), want)
	}
	code, _, stderr := typed(t, "suite", "--list", writeFile(t, "s.yaml", "runs: [{expect: 'lacks:log/panic/x'}]"))
	require.Equal(t, child.Valid, code)
	require.Contains(t, stderr, `"log/panic/x" cannot be verified`)

	ran := []checking.Result{{Checker: "log"}}
	require.Empty(t, checkflags.AbsentCheckers("valid", ran))
	require.Equal(t, []string{"this run has no checker kv, so nothing can match kv/stale-read"}, checkflags.AbsentCheckers("lacks:log/panic,kv/stale-read", ran))

	panicked := reports.Summary{
		Verdict: checking.Invalid, Signatures: []string{"log/panic/x"}, Complete: []string{"log"},
	}
	require.NotEmpty(t, reports.Expectation("lacks:log/panic").Unmet(panicked))
	require.Empty(t, reports.Expectation("lacks:log/panic/y").Unmet(panicked))
}

func TestMisspeltAcceptedSignatures(t *testing.T) {
	accept := writeFile(t, "accept.yaml", `findings:
  - {signature: linear/*, reason: x}
  - {signature: lgo/panic, reason: x}
  - {signature: log/panic/other, reason: x}
`)
	for _, command := range []string{"check", "report"} {
		code, _, stderr := typed(t, command, recorded(t, "consul-stale"), "--accept", accept)
		require.Equal(t, child.Invalid, code)
		for _, want := range []string{`no anomaly "*"`, `unknown checker "lgo"`, `"log/panic/other" matched no finding`} {
			require.Contains(t, stderr, want)
		}
	}
}

func TestASignalEndsACheckThatWaitsForInput(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "history.jsonl")
	require.NoError(t, syscall.Mkfifo(pipe, 0o600))
	ctx, cancel := context.WithCancel(t.Context())
	code := make(chan int)
	go func() { code <- Execute(ctx, Default(), []string{"check", pipe}, io.Discard, io.Discard) }()
	w, err := os.OpenFile(pipe, os.O_WRONLY, 0) // returns once check has opened the other end
	cancel()
	require.NoError(t, err)
	defer w.Close()
	require.Equal(t, child.Interrupted, <-code)
}
