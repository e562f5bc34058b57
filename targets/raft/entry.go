package raft

import (
	"flag"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// Entry returns the catalogue entry of the built-in Raft.
func Entry() target.Entry {
	return target.Entry{
		About:       "a built-in Raft with bugs to plant",
		Self:        true,
		Role:        role(),
		Bugs:        Bugs(),
		RandomFlags: randomFlags,
		Shell:       func(clients []string) string { return "curl http://" + clients[0] + "/status" },
		New: func(*flag.FlagSet) func(target.Config) (target.Target, error) {
			return func(c target.Config) (target.Target, error) { return New(c.Flags, c.Bugs...) }
		},
	}
}

// randomFlags randomizes the election timeout, scales the heartbeat to it, and lets the nodes vary the rest.
func randomFlags(r *rand.Rand) map[string]string {
	election := time.Duration(50 * math.Pow(2, r.Float64()) * float64(time.Millisecond)).Round(5 * time.Millisecond)
	return map[string]string{
		"election-timeout": election.String(),
		"heartbeat":        (election / 3).Truncate(5 * time.Millisecond).String(),
		"vary":             "true",
	}
}

// New returns a target whose nodes run with the given raftd flags and planted bugs.
func New(flags map[string]string, bugs ...string) (*Target, error) {
	set := flag.NewFlagSet("raftd", flag.ContinueOnError)
	set.SetOutput(io.Discard)
	n := nodeOptions(set)
	for name, value := range flags {
		if set.Lookup(name) == nil {
			return nil, fmt.Errorf("a node has no flag %q; see 'sunder raftd --help'", name)
		}
		if err := set.Set(name, value); err != nil {
			return nil, fmt.Errorf("flag %s=%s of a node: %w", name, value, err)
		}
	}
	t := &Target{
		Flags: target.Config{Flags: flags}.Arguments("--"),
		Times: history.Timing{Heartbeat: n.config.Heartbeat, Election: n.config.ElectionTimeout},
		Kept:  n.config.SnapshotEvery + n.config.SnapshotKeep,
	}
	if len(bugs) > 0 {
		list := strings.Join(bugs, ",")
		if _, err := parseBugs(list); err != nil {
			return nil, err
		}
		t.Flags = append(t.Flags, "--bug", list)
	}
	return t, nil
}
