//nolint:staticcheck // These tests use the deprecated API as a program written for 61f98e7 does.
package compat_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/targets/kvhttp"
	"github.com/sunder-dev/sunder/targets/raft"
	"github.com/sunder-dev/sunder/targets/raft/core"
	"github.com/sunder-dev/sunder/targets/raft/node"
	"github.com/sunder-dev/sunder/workloads"
)

func TestDeprecatedRunAndCheck(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		workload, err := workloads.New("register", workloads.Options{Keys: 2, OpsPerKey: 50, Mix: map[string]int{"read": 1, "write": 1}})
		require.NoError(t, err)
		streams, err := nemesis.Parse("kill", time.Second, time.Second)
		require.NoError(t, err)
		fake := harnesstest.New(harnesstest.Mistakes{})
		require.NoError(t, harness.Run(t.Context(), &harness.Test{
			About:  history.Test{Checkers: checkers.Always()},
			Target: fake, Fleet: fake, Workload: workload, Lanes: streams, Dir: dir, Nodes: 3, Clients: 3, Rate: 100,
			TimeLimit: 5 * time.Second, OpTimeout: time.Second, LaunchTimeout: time.Minute, RecoverTimeout: time.Minute,
		}))
	})
	require.FileExists(t, filepath.Join(dir, harness.TestFile))
	require.DirExists(t, filepath.Join(dir, harness.LogDir))
	h, _, err := history.ReadFile(filepath.Join(dir, harness.HistoryFile))
	require.NoError(t, err)
	require.Equal(t, history.PhaseLaunch, h.Phases()[0].Phase)
	faults, err := h.Faults()
	require.NoError(t, err)
	require.NotEmpty(t, faults)
	require.Equal(t, "kill", faults[0].F)

	require.NoError(t, h.Append(history.Event{At: h.End(), Process: history.Nemesis, Kind: history.OK, F: "kill", Value: []byte(`{"id":99}`)}))
	_, err = h.Faults()
	require.Error(t, err, "a fault ends that never began")

	checkers.All["mine"] = checkers.All["linear"]
	defer delete(checkers.All, "mine")
	results, err := checkers.Run(t.Context(), h, append(workloads.All["register"].Checkers, "mine"), checkers.Defaults())
	require.NoError(t, err)
	require.True(t, slices.ContainsFunc(results, func(r checkers.Result) bool {
		return r.Checker == "mine" && r.Verdict == checkers.Valid
	}), "%v", results)
}

func TestDeprecatedRegistries(t *testing.T) {
	nemesis.All["mine"] = nemesis.All["pause"]
	defer delete(nemesis.All, "mine")
	_, err := nemesis.Parse("mine", time.Second, time.Second)
	require.NoError(t, err)
	_, err = workloads.New("bank", workloads.Options{})
	require.ErrorContains(t, err, `unknown workload "bank"`)
	_, err = workloads.New("register", workloads.Options{})
	require.ErrorContains(t, err, "workload register: ")
}

func TestDeprecatedInjections(t *testing.T) {
	link := harness.Link{From: "n1", To: "n2"}
	isDown := func(ctx context.Context, c *harness.Cluster, _ *harnesstest.Fake) bool {
		return !slices.Contains(c.View(ctx).Up, "n2")
	}
	for name, c := range map[string]struct {
		inject  func(context.Context, *harness.Injection) error
		inForce func(context.Context, *harness.Cluster, *harnesstest.Fake) bool
	}{
		"kill":  {func(ctx context.Context, in *harness.Injection) error { return in.Kill(ctx, "n2") }, isDown},
		"pause": {func(ctx context.Context, in *harness.Injection) error { return in.Pause(ctx, "n2") }, isDown},
		"unplug": {
			func(ctx context.Context, in *harness.Injection) error { return in.Unplug(ctx, "n2") },
			func(_ context.Context, _ *harness.Cluster, f *harnesstest.Fake) bool { return len(f.Unplugged()) == 1 },
		},
		"cut": {
			func(ctx context.Context, in *harness.Injection) error { return in.Cut(ctx, link) },
			func(_ context.Context, _ *harness.Cluster, f *harnesstest.Fake) bool { return f.Cut(link) },
		},
		"lose": {
			func(ctx context.Context, in *harness.Injection) error { return in.Lose(ctx, 0.5, link) },
			func(_ context.Context, _ *harness.Cluster, f *harnesstest.Fake) bool { return f.State(link).Loss > 0 },
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, fake := t.Context(), harnesstest.New(harnesstest.Mistakes{})
				cluster := harness.NewCluster(fake, fake, harness.NodeNames(3), func(string) {})
				require.NoError(t, cluster.Launch(ctx, 1, func(string) io.Writer { return io.Discard }))
				defer cluster.Close()
				in := cluster.NewInjection()
				require.NoError(t, c.inject(ctx, in))
				require.True(t, c.inForce(ctx, cluster, fake))
				require.NoError(t, in.Heal(ctx))
				require.False(t, c.inForce(ctx, cluster, fake))
			})
		})
	}
}

// Old and new forms of a mismatch match each other, so old clients work with today's workloads and the reverse.
func TestDeprecatedMismatch(t *testing.T) {
	value := "7"
	for name, c := range map[string]struct {
		err             error
		mismatch, known bool
	}{
		"ErrMismatch":   {harness.ErrMismatch, true, false},
		"Found":         {harness.Found{Value: &value}, true, true},
		"Refusal":       {harness.Refusal{Reason: history.Mismatch, Found: &value, Known: true}, true, true},
		"other refusal": {harness.Refusal{Reason: "held"}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			err := fmt.Errorf("cas: %w", c.err)
			require.ErrorIs(t, err, harness.ErrNotApplied)
			require.Equal(t, c.mismatch, errors.Is(err, harness.ErrMismatch))
			var refusal harness.Refusal
			require.ErrorAs(t, err, &refusal)
			require.Equal(t, c.known, refusal.Known)
			var found harness.Found
			require.Equal(t, c.known, errors.As(err, &found))
			require.Equal(t, refusal.Found, found.Value)
		})
	}
}

func TestDeprecatedRaft(t *testing.T) {
	program, err := raft.Binary()
	require.NoError(t, err)
	require.Equal(t, filepath.Base(os.Args[0]), filepath.Base(program))

	require.True(t, slices.IsSorted(raft.BugNames()))
	for _, bug := range node.Bugs() {
		require.Contains(t, raft.BugNames(), string(bug))
	}
	_, err = core.ParseBugs("stale-read,apply-twice", node.Bugs())
	require.NoError(t, err)

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		codes := map[string]int{"DELETE /kv/there": http.StatusOK, "DELETE /kv/gone": http.StatusNotFound}
		code, ok := codes[r.Method+" "+r.URL.Path]
		if !ok {
			code = http.StatusServiceUnavailable
		}
		w.WriteHeader(code)
		io.WriteString(w, "{}")
	}))
	defer server.Close()
	var client harness.Client = kvhttp.NewClient(strings.TrimPrefix(server.URL, "http://"))
	defer client.Close()
	for key, want := range map[string]error{"there": nil, "gone": nil, "busy": harness.ErrNotApplied} {
		existed, err := client.(*raft.Client).Delete(t.Context(), key)
		require.ErrorIs(t, err, want)
		require.Equal(t, key == "there", existed)
	}
}
