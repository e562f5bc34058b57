package attach

import (
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
)

// A mock is a cluster in memory. Methods that the guards do not use panic.
type mock struct {
	system
	ids  map[string]harness.Identity
	down string
	keys map[string]string
}

func (*mock) SetAccess(harness.Access) {}
func (*mock) Close() error             { return nil }
func (*mock) Ports() []string          { return []string{"client"} }

func (*mock) Can() []harness.Capability {
	return []harness.Capability{harness.KV, harness.Compact, harness.ReplaceMember}
}

func (*mock) VersionOf(context.Context, harness.Node) (string, error) { return "v1", nil }

func (m *mock) Identify(_ context.Context, n harness.Node) (harness.Identity, error) {
	return m.ids[n.Name()], nil
}

func (m *mock) Status(_ context.Context, n harness.Node) (history.Status, error) {
	if n.Name() == m.down {
		return history.Status{}, errors.New("the password hunter2 has expired")
	}
	return history.Status{Leader: "n1"}, nil
}

func (m *mock) Reserve(_ context.Context, _ harness.Node, key, owner string) (string, error) {
	if m.keys[key] == "" {
		m.keys[key] = owner
	}
	return m.keys[key], nil
}

func (m *mock) Release(_ context.Context, _ harness.Node, key, owner string) error {
	maps.DeleteFunc(m.keys, func(k, v string) bool { return k == key && v == owner })
	return nil
}

func (*mock) HasPrefix(context.Context, harness.Node, string) (bool, error) { return false, nil }

func (m *mock) DeletePrefix(_ context.Context, _ harness.Node, prefix string) error {
	maps.DeleteFunc(m.keys, func(k, _ string) bool { return strings.HasPrefix(k, prefix) })
	return nil
}

func (m *mock) Dial(context.Context, harness.Node) (harness.Client, error) {
	return mockClient{keys: m.keys}, nil
}

type mockClient struct {
	store
	keys map[string]string
}

func (c mockClient) Write(_ context.Context, key, value string) (history.Stamp, error) {
	c.keys[key] = value
	return history.Stamp{}, nil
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
	m := &mock{ids: map[string]harness.Identity{}, keys: map[string]string{"sunder/other": "foreign"}}
	for _, name := range harness.NodeNames(3) {
		m.ids[name] = harness.Identity{Cluster: "c1", Member: name, Voters: 3}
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
	for want, spoil := range map[string]func(m *mock){
		`belongs to the cluster "c2"`:   func(m *mock) { m.ids["n3"] = harness.Identity{Cluster: "c2"} },
		"n1 and n2 are the same member": func(m *mock) { m.ids["n2"] = m.ids["n1"] },
		"the cluster has 5 voters":      func(m *mock) { m.ids["n1"] = harness.Identity{Cluster: "c1", Voters: 5} },
		"the password [secret] has":     func(m *mock) { m.down = "n2" },
		"another run is using":          func(m *mock) { m.keys["sunder/lock"] = "theirs" },
	} {
		m, f := attached(t, "")
		spoil(m)
		before := maps.Clone(m.keys)
		_, err := f.open(t.Context(), "mock", t.TempDir())
		require.ErrorContains(t, err, want)
		require.NoError(t, f.Close())
		require.Equal(t, before, m.keys, want)
	}
}

func TestAnAddressMustKeepItsMember(t *testing.T) {
	m, f := opened(t, "")
	require.NoError(t, f.Inspect(t.Context()))
	m.ids["n1"] = m.ids["n2"]
	require.ErrorContains(t, f.Inspect(t.Context()), "now leads to")
}

func TestWritesStayBelowThePrefixAndTheLimit(t *testing.T) {
	m, f := opened(t, "max_bytes: 100")
	c, err := f.tenant.Dial(t.Context(), f.nodes[0])
	require.NoError(t, err)
	_, err = c.(store).Write(t.Context(), "other", "1")
	require.NoError(t, err)
	require.Equal(t, "1", m.keys[f.journal.Prefix+"other"])
	_, err = c.(store).Write(t.Context(), "large", strings.Repeat("x", 100))
	require.Equal(t, harness.Refusal{Reason: history.OverLimit}, err)
	require.NoError(t, f.Close())
	require.Equal(t, map[string]string{"sunder/other": "foreign"}, m.keys)
}

func TestCompactionNeedsExclusive(t *testing.T) {
	_, f := attached(t, "")
	require.Equal(t, []harness.Capability{harness.KV}, f.tenant.Can())
	require.ErrorIs(t, f.tenant.Operate(t.Context(), f.nodes[0], harness.Compact), harness.ErrNotApplied)
	f.file.Exclusive = true
	require.Equal(t, []harness.Capability{harness.KV, harness.Compact}, f.tenant.Can())
}

func TestFaultsSpareAMajority(t *testing.T) {
	m, f := opened(t, pauses)
	m.down = "n3"
	require.ErrorContains(t, f.nodes[0].Pause(t.Context()), "2 of 3 members would be faulty")
	m.down = ""
	require.NoError(t, f.nodes[0].Pause(t.Context()))
	require.ErrorIs(t, f.nodes[1].Pause(t.Context()), harness.ErrDidNothing)
	require.NoFileExists(t, filepath.Join(f.file.dir(), "n2"))
	f.file.AllowMajority = true
	require.NoError(t, f.nodes[1].Pause(t.Context()))
}

func TestAFaultNeedsItsCheck(t *testing.T) {
	for commands, want := range map[string]string{
		`do: ["true"], check: ["true"]`:                                  "check succeeds before do",
		`do: ["true"], check: ["false"]`:                                 "check still says that the fault is not active",
		`do: ["true"], check: [sh, -c, "exit 255"]`:                      "exit status 255",
		`do: [sh, -c, "echo denied $PASSWORD; false"], check: ["false"]`: "denied [secret]",
	} {
		_, f := opened(t, `faults: {pause: {undo: ["true"], `+commands+"}}")
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		require.ErrorContains(t, f.nodes[0].Pause(ctx), want)
		cancel()
	}
}

// The journal of a run that has died blocks the next run until it is healed, with the commands that the run had.
func TestHeal(t *testing.T) {
	m, f := opened(t, pauses)
	_, err := f.Launch(t.Context(), harness.NodeSpec{Name: "n2"}, io.Discard)
	require.NoError(t, err)
	require.NoError(t, f.nodes[1].Pause(t.Context()))
	prefix := f.journal.Prefix
	m.keys[prefix+"k"] = "1"
	require.NoError(t, f.journal.close())
	f.journal = nil

	next, err := newFleet(f.tenant)
	require.NoError(t, err)
	_, err = next.open(t.Context(), "mock", t.TempDir())
	require.ErrorContains(t, err, "sunder heal")

	require.NoError(t, os.WriteFile(f.file.path, []byte(threeNodes), 0o600))
	for _, want := range [][]string{{"undid pause at n2", "deleted the keys below " + prefix}, nil} {
		done, err := Heal(t.Context(), f.file.path, false, func(string) (harness.Target, error) { return m, nil })
		require.NoError(t, err)
		require.Equal(t, want, done)
	}
	require.NoFileExists(t, filepath.Join(f.file.dir(), "n2"))
	require.Equal(t, map[string]string{"sunder/other": "foreign"}, m.keys)
}

// ended returns a context with which the fleet asks the mock only once.
func ended(t *testing.T) context.Context {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	return ctx
}

func (m *mock) report(cluster string, voters int) {
	for name := range m.ids {
		m.ids[name] = harness.Identity{Cluster: cluster, Member: name, Voters: voters}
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
	var said strings.Builder
	f.say = &said
	m.report("other", 3)
	_, failed := f.renew(ended(t), f.journal.Owner)
	require.Error(t, failed)
	require.Contains(t, said.String(), "warning: the lock sunder/lock was not renewed")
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
		open := func(string) (harness.Target, error) { return m, nil }
		journal, broken, fault := f.journal.path, filepath.Join(f.file.dir(), "broken"), filepath.Join(f.file.dir(), "n1")
		require.NoError(t, f.nodes[0].Pause(t.Context()))
		require.NoError(t, os.WriteFile(broken, nil, 0o600))
		require.Error(t, f.nodes[0].Resume(t.Context()))
		err := f.Close()
		require.ErrorIs(t, err, ErrUnfinished)
		require.ErrorContains(t, err, "sunder heal "+f.file.path)
		_, err = Heal(t.Context(), f.file.path, false, open)
		require.Error(t, err)
		require.FileExists(t, journal)

		require.NoError(t, os.Remove(broken))
		if trustCheck { // the user has ended the fault, so rm fails
			require.NoError(t, os.Remove(fault))
		}
		m.report("shrunk", 2)
		_, err = Heal(t.Context(), f.file.path, trustCheck, open)
		require.NoError(t, err)
		require.NoFileExists(t, fault)
		require.NoFileExists(t, journal)
	}
}

func TestAnUndoMayFailAfterItsDo(t *testing.T) {
	_, f := opened(t, `faults: {pause: {do: [false], undo: [false], check: [false]}}`)
	require.Error(t, f.nodes[0].Pause(t.Context()))
	require.NoError(t, f.nodes[0].Resume(t.Context()))
	require.Empty(t, f.active())
}
