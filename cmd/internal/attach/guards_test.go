package attach

import (
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// A mock is a cluster in memory. Methods that the guards do not use panic.
type mock struct {
	system
	ids      map[string]target.Identity
	down     string
	elected  time.Time // Identify hangs if it is called earlier
	writeErr error     // returned by writes, which take effect nevertheless

	mu      sync.Mutex // the fleet renews its lock in the background
	keys    map[string]string
	deleted time.Time // the last call of DeletePrefix
}

func (*mock) SetAccess(target.Access) {}
func (*mock) Close() error            { return nil }
func (*mock) Ports() []string         { return []string{"client"} }

func (*mock) Can() []capability.Name {
	return []capability.Name{capability.KV, capability.Compact, capability.ReplaceMember}
}

func (*mock) VersionOf(context.Context, node.Node) (string, error) { return "v1", nil }

func (m *mock) Identify(ctx context.Context, n node.Node) (target.Identity, error) {
	if time.Now().Before(m.elected) {
		<-ctx.Done()
		return target.Identity{}, ctx.Err()
	}
	return m.ids[n.Name()], nil
}

func (m *mock) Status(_ context.Context, n node.Node) (history.Status, error) {
	if n.Name() == m.down {
		return history.Status{}, errors.New("the password hunter2 has expired")
	}
	return history.Status{Leader: "n1"}, nil
}

func (m *mock) Reserve(_ context.Context, _ node.Node, key, owner string) (string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.keys[key] == "" {
		m.keys[key] = owner
	}
	return m.keys[key], nil
}

func (m *mock) Release(_ context.Context, _ node.Node, key, owner string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.keys, func(k, v string) bool { return k == key && v == owner })
	return nil
}

func (*mock) HasPrefix(context.Context, node.Node, string) (bool, error) { return false, nil }

func (m *mock) DeletePrefix(_ context.Context, _ node.Node, prefix string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.deleted = time.Now()
	maps.DeleteFunc(m.keys, func(k, _ string) bool { return strings.HasPrefix(k, prefix) })
	return nil
}

func (m *mock) Dial(context.Context, node.Node) (target.Client, error) {
	return mockClient{m: m}, nil
}

type mockClient struct {
	store
	m *mock
}

func (c mockClient) Write(_ context.Context, key, value string) (history.Stamp, error) {
	c.m.mu.Lock()
	defer c.m.mu.Unlock()
	c.m.keys[key] = value
	return history.Stamp{}, c.m.writeErr
}

// pauses is a fault that is active while a file exists.
const pauses = `faults:
  pause: {do: [touch, "{{.Node}}"], undo: [rm, "{{.Node}}"], check: [test, -e, "{{.Node}}"]}
`

// attached returns a healthy cluster, and a fleet for it that is not yet open.
func attached(t *testing.T, fields string) (*mock, *fleet) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CONFIG_HOME", "")
	t.Setenv("PASSWORD", "hunter2")
	m := &mock{ids: map[string]target.Identity{}, keys: map[string]string{"sunder/other": "foreign"}}
	for _, name := range node.Names(3) {
		m.ids[name] = target.Identity{Cluster: "c1", Member: name, Voters: 3}
	}
	file, err := read(t, threeNodes+"secret_env: PASSWORD\n"+fields)
	require.NoError(t, err)
	f, err := newFleet(&tenant{system: m, file: file})
	require.NoError(t, err)
	return m, f
}

func opened(t *testing.T, fields string) (*mock, *fleet) {
	m, f := attached(t, fields)
	_, err := f.open(t.Context(), "mock", t.TempDir())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, f.Close()) })
	return m, f
}

func TestOnlyTheNamedHealthyClusterIsUsed(t *testing.T) {
	for want, spoil := range map[refusal]func(m *mock){
		errOtherCluster: func(m *mock) { m.ids["n3"] = target.Identity{Cluster: "c2"} },
		errSameMember:   func(m *mock) { m.ids["n2"] = m.ids["n1"] },
		errVoters:       func(m *mock) { m.ids["n1"] = target.Identity{Cluster: "c1", Voters: 5} },
		errUnhealthy:    func(m *mock) { m.down = "n2" },
		errReserved:     func(m *mock) { m.keys["sunder/lock"] = "theirs" },
	} {
		m, f := attached(t, "")
		spoil(m)
		before := maps.Clone(m.keys)
		_, err := f.open(t.Context(), "mock", t.TempDir())
		require.ErrorIs(t, err, want)
		require.Equal(t, want == errUnhealthy, strings.Contains(err.Error(), "password [secret]"))
		require.NoError(t, f.Close())
		require.Equal(t, before, m.keys, want)
	}
}

type removingVoters struct{ *mock }

func (removingVoters) KeepsVoters(context.Context, node.Node, int) error {
	return errors.New("autopilot")
}

func TestAClusterThatRemovesVotersGetsNoFaults(t *testing.T) {
	for losesMembers, want := range map[bool]error{true: errRemovesVoters, false: nil} {
		m, f := attached(t, pauses)
		f.tenant.system = removingVoters{m}
		f.tenant.losesMembers = losesMembers
		_, err := f.open(t.Context(), "mock", t.TempDir())
		require.ErrorIs(t, err, want)
		require.NoError(t, f.Close())
	}
}

func TestAnAddressMustKeepItsMember(t *testing.T) {
	m, f := opened(t, "")
	require.NoError(t, f.Inspect(t.Context()))
	m.ids["n1"] = m.ids["n2"]
	require.ErrorIs(t, f.Inspect(t.Context()), errOtherMember)
}

func TestWritesStayBelowThePrefixAndTheLimit(t *testing.T) {
	m, f := opened(t, "max_bytes: 100")
	c, err := f.tenant.Dial(t.Context(), f.nodes[0])
	require.NoError(t, err)
	_, err = c.(store).Write(t.Context(), "other", "1")
	require.NoError(t, err)
	require.Equal(t, "1", m.keys[f.journal.Prefix+"other"])
	_, err = c.(store).Write(t.Context(), "large", strings.Repeat("x", 100))
	require.Equal(t, target.Refusal{Reason: history.OverLimit}, err)
	require.NoError(t, f.Close())
	require.Equal(t, map[string]string{"sunder/other": "foreign"}, m.keys)
}

func TestCompactionNeedsExclusive(t *testing.T) {
	_, f := attached(t, "")
	require.Equal(t, []capability.Name{capability.KV}, f.tenant.Can())
	require.ErrorIs(t, f.tenant.Operate(t.Context(), f.nodes[0], capability.Compact), target.ErrNotApplied)
	f.file.Exclusive = true
	require.Equal(t, []capability.Name{capability.KV, capability.Compact}, f.tenant.Can())
}

func TestFaultsSpareAMajority(t *testing.T) {
	m, f := opened(t, pauses)
	m.down = "n3"
	require.ErrorIs(t, f.nodes[0].Pause(t.Context()), errMajority)
	m.down = ""
	require.NoError(t, f.nodes[0].Pause(t.Context()))
	require.ErrorIs(t, f.nodes[1].Pause(t.Context()), node.ErrNoEffect)
	require.NoFileExists(t, filepath.Join(f.file.dir(), "n2"))
	f.file.AllowMajority = true
	require.NoError(t, f.nodes[1].Pause(t.Context()))
}

// Consul's followers forward Identify to a paused leader, and such a call hangs beyond the election.
func TestAPausedLeaderCanBeKilled(t *testing.T) {
	for election, want := range map[time.Duration]error{time.Second: nil, 10 * time.Second: nil, time.Hour: errMajority} {
		synctest.Test(t, func(t *testing.T) {
			m, f := opened(t, "")
			f.cancel() // no renewals
			defer func() { m.elected, f.journal.Open = time.Time{}, nil }()
			require.NoError(t, f.admit(t.Context(), entry{Fault: pause, Node: "n2"}))
			m.elected = time.Now().Add(election)
			require.ErrorIs(t, f.admit(t.Context(), entry{Fault: kill, Node: "n2"}), want, election)
		})
	}
}

func TestAFaultNeedsItsCheck(t *testing.T) {
	inject := func(commands string) error {
		_, f := opened(t, `faults: {pause: {undo: ["true"], `+commands+"}}")
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		return f.nodes[0].Pause(ctx)
	}
	require.ErrorIs(t, inject(`do: ["true"], check: ["true"]`), errAlreadyActive)
	require.ErrorIs(t, inject(`do: ["true"], check: ["false"]`), errUnconfirmed)
	var exit *exec.ExitError
	require.ErrorAs(t, inject(`do: ["true"], check: [sh, -c, "exit 255"]`), &exit)
	require.Equal(t, 255, exit.ExitCode())
	require.ErrorContains(t, inject(`do: [sh, -c, "echo denied $PASSWORD; false"], check: ["false"]`), "denied [secret]")
	withToken := `do: [sh, -c, "echo $1; false", --api-token, tok-4711], check: ["false"]`
	require.ErrorContains(t, inject(withToken), ": [secret]")
}

// The journal of a run that has died blocks the next run until it is healed, with the commands that the run had.
func TestHeal(t *testing.T) {
	m, f := opened(t, pauses)
	_, err := f.Launch(t.Context(), node.Spec{Name: "n2"}, io.Discard)
	require.NoError(t, err)
	require.NoError(t, f.nodes[1].Pause(t.Context()))
	prefix := f.journal.Prefix
	m.keys[prefix+"k"] = "1"
	require.NoError(t, f.journal.close())
	f.journal = nil

	next, err := newFleet(f.tenant)
	require.NoError(t, err)
	_, err = next.open(t.Context(), "mock", t.TempDir())
	require.ErrorIs(t, err, errJournal)

	require.NoError(t, os.WriteFile(f.file.path, []byte(threeNodes), 0o600))
	for _, want := range [][]string{{"undid pause at n2", "deleted the keys below " + prefix}, nil} {
		done, err := heal(t, m, f, false)
		require.NoError(t, err)
		require.Equal(t, want, done)
	}
	require.NoFileExists(t, filepath.Join(f.file.dir(), "n2"))
	require.Equal(t, map[string]string{"sunder/other": "foreign"}, m.keys)
}

// heal calls Heal with a fake clock.
func heal(t *testing.T, m *mock, f *fleet, trustCheck bool) (done []string, err error) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		done, err = Heal(t.Context(), f.file.path, trustCheck, io.Discard, func(string) (target.Target, error) { return m, nil })
		if done != nil && err == nil {
			require.GreaterOrEqual(t, time.Since(began), writeLifetime, "the dead run's writes may be under way")
		}
	})
	return done, err
}

// A member may apply a write long after its client has given up.
func TestKeysAreDeletedAfterLateWrites(t *testing.T) {
	for name, c := range map[string]struct {
		err    error
		paused time.Duration // after the write
		want   time.Duration
	}{
		"acknowledged":       {},
		"refused":            {err: target.ErrNotApplied},
		"indeterminate":      {err: context.DeadlineExceeded, want: writeLifetime},
		"at a paused member": {err: context.DeadlineExceeded, paused: time.Minute, want: writeLifetime},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m, f := opened(t, pauses)
				m.writeErr = c.err
				client, err := f.tenant.Dial(t.Context(), f.nodes[0])
				require.NoError(t, err)
				_, err = client.(store).Write(t.Context(), "k", "1")
				require.ErrorIs(t, err, c.err)
				if c.paused > 0 {
					require.NoError(t, f.nodes[0].Pause(t.Context()))
					time.Sleep(c.paused)
				}
				began := time.Now()
				require.NoError(t, f.Close())
				require.Equal(t, c.want, m.deleted.Sub(began))
				require.Equal(t, map[string]string{"sunder/other": "foreign"}, m.keys)
			})
		})
	}
}

// ended returns a context with which the fleet asks the mock only once.
func ended(t *testing.T) context.Context {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	return ctx
}

func (m *mock) report(cluster string, voters int) {
	for name := range m.ids {
		m.ids[name] = target.Identity{Cluster: cluster, Member: name, Voters: voters}
	}
}

func TestNoFaultBeginsWithOtherVoters(t *testing.T) {
	m, f := opened(t, pauses)
	m.report("replaced", 3)
	require.ErrorIs(t, f.admit(ended(t), entry{Fault: pause, Node: "n2"}), errVoters)
	m.report("shrunk", 2)
	require.ErrorIs(t, f.nodes[1].Pause(t.Context()), errVoters)
	require.NoFileExists(t, filepath.Join(f.file.dir(), "n2"))

	_, err := f.renew(t.Context(), f.journal.Owner)
	require.NoError(t, err)
	require.NoError(t, f.Close())
	require.Equal(t, map[string]string{"sunder/other": "foreign"}, m.keys)
}

func TestNoFaultBeginsWithoutTheLock(t *testing.T) {
	m, f := opened(t, pauses)
	var output strings.Builder
	f.warnings = &output
	m.report("other", 3)
	_, failed := f.renew(ended(t), f.journal.Owner)
	require.Error(t, failed)
	require.Contains(t, output.String(), "warning: the lock sunder/lock was not renewed")
	m.report("c1", 3)
	require.ErrorIs(t, f.nodes[0].Pause(t.Context()), failed)
	_, err := f.renew(t.Context(), f.journal.Owner)
	require.NoError(t, err)
	require.NoError(t, f.nodes[0].Pause(t.Context()))
}

// The tool behind undo and check begins to fail with status 1, as sudo -n does.
func TestAFailedUndoStaysInTheJournal(t *testing.T) {
	for _, trustCheck := range []bool{false, true} {
		m, f := opened(t, `faults: {pause: {do: [touch, n1], undo: [sh, -c, "test ! -e broken && rm n1"],
  check: [sh, -c, "test ! -e broken && test -e n1"]}}`)
		journal, broken, fault := f.journal.path, filepath.Join(f.file.dir(), "broken"), filepath.Join(f.file.dir(), "n1")
		require.NoError(t, f.nodes[0].Pause(t.Context()))
		require.NoError(t, os.WriteFile(broken, nil, 0o600))
		require.Error(t, f.nodes[0].Resume(t.Context()))
		err := f.Close()
		require.ErrorIs(t, err, ErrUnfinished)
		require.ErrorContains(t, err, "sunder heal "+f.file.path)
		_, err = heal(t, m, f, false)
		require.Error(t, err)
		require.FileExists(t, journal)

		require.NoError(t, os.Remove(broken))
		if trustCheck { // the user has ended the fault, so rm fails
			require.NoError(t, os.Remove(fault))
		}
		m.report("shrunk", 2)
		_, err = heal(t, m, f, trustCheck)
		require.NoError(t, err)
		require.NoFileExists(t, fault)
		require.NoFileExists(t, journal)
	}
}

// The fault breaks the tool behind all three commands.
func TestAFailedDoDoesNotExcuseItsUndo(t *testing.T) {
	m, f := opened(t, `faults: {pause: {do: [false], undo: [false], check: [false]}}`)
	journal := f.journal.path
	require.Error(t, f.nodes[0].Pause(t.Context()))
	require.ErrorContains(t, f.nodes[0].Resume(t.Context()), "--trust-check")
	require.ErrorIs(t, f.Close(), ErrUnfinished)
	require.FileExists(t, journal)

	_, err := heal(t, m, f, true)
	require.NoError(t, err)
	require.NoFileExists(t, journal)
}

func TestAKillExcusesOnlyAPauseThatItEnded(t *testing.T) {
	for do, gone := range map[string]bool{"[mv, paused, dead]": true, "[touch, dead]": false} {
		_, f := opened(t, `faults: {pause: {do: [touch, paused], undo: [rm, paused], check: [test, -e, paused]},
  kill: {do: `+do+`, undo: [rm, dead], check: [test, -e, dead]}}`)
		require.NoError(t, f.nodes[0].Pause(t.Context()))
		require.NoError(t, f.nodes[0].Kill(t.Context()))
		require.Equal(t, gone, f.active()[0].MayBeGone)
		require.NoError(t, f.nodes[0].Start(t.Context()))
		require.Empty(t, f.active())
	}
}
