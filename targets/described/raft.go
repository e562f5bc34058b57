package described

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/mod/modfile"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/libraries"
)

// Raft is the members' Raft library, and the format of its messages on their first port. sunder then checks those
// messages, reads elections and snapshots in the library's log lines, and knows its bugs. With "build", go.mod
// implies all of that except the check of syncs. See docs/your-system/target-files.md#raft-libraries.
type Raft struct {
	// Protocol is "hashicorp/raft" for that library's "NetworkTransport", or "etcd/rafthttp".
	Protocol string `yaml:"protocol"`
	// Prefix is the bytes that a Raft connection begins with, if the port is shared with other protocols.
	Prefix string `yaml:"prefix"`
	// NoSync is true if members do not sync their logs, or keep them outside their data directories.
	NoSync bool `yaml:"no_sync"`
	// AllVote is true if all nodes form one Raft group, and each is a voter from the moment that it joins. Only then
	// are quorums checked.
	AllVote bool `yaml:"all_vote"`
}

// findLibrary validates the field raft. Without it, go.mod may name the library.
func (d *Description) findLibrary() (field string, err error) {
	switch {
	case d.Raft != nil && d.Maelstrom != "":
		err = errors.New("a program for Maelstrom sends no packets of its own")
	case d.Raft != nil:
		err = d.raftWire().Validate()
	case d.Build != nil && d.Serves != servesByKey && len(d.Roles) == 0: // shards have a group each
		d.required = requiredLibrary(d.Build.Package)
	}
	return "raft", err
}

// library returns the protocol that stands for the members' Raft library, or "".
func (d *Description) library() target.RaftProtocol {
	if d.Raft != nil {
		return target.RaftProtocol(d.Raft.Protocol)
	}
	return d.required
}

// implyClaim gives a file without a claim that of its library. A logger may drop those lines, so they must not be the
// only sign of a leader.
func (d *Description) implyClaim() {
	if logs := d.logs(); logs != nil && d.Claim == "" && d.hasStatus() {
		d.claim = logs.Claim
	}
}

// requiredLibrary returns the one Raft library that the module of a directory requires directly, or "". The build
// reports a go.mod that cannot be read.
func requiredLibrary(dir string) (library target.RaftProtocol) {
	path := filepath.Join(dir, "go.mod")
	text, err := os.ReadFile(path)
	if parent := filepath.Dir(dir); err != nil && parent != dir {
		return requiredLibrary(parent)
	}
	file, err := modfile.ParseLax(path, text, nil)
	if err != nil {
		return ""
	}

	requires := func(modules ...string) bool {
		return slices.ContainsFunc(file.Require, func(r *modfile.Require) bool {
			return !r.Indirect && slices.Contains(modules, r.Mod.Path)
		})
	}
	switch hashicorp, etcd := requires(libraries.HashicorpRaft), requires(libraries.EtcdRaft...); {
	case hashicorp && !etcd:
		return target.HashicorpRaft
	case etcd && !hashicorp:
		return target.EtcdRaft
	}
	return ""
}

// logs returns the log lines of the library, or nil.
func (d *Description) logs() *libraries.Logs {
	switch d.library() {
	case target.HashicorpRaft:
		return libraries.HashicorpRaftLogs
	case target.EtcdRaft:
		return libraries.EtcdRaftLogs
	}
	return nil
}

// tapped reports whether the members' messages are read. etcd's library has no transport of its own.
func (d *Description) tapped() bool { return d.Raft != nil || d.library() == target.HashicorpRaft }

// allVote reports whether the file states that every member is a voter. The request add does not imply that, because
// members may join in another way at the launch.
func (d *Description) allVote() bool { return d.Raft != nil && d.Raft.AllVote }

func (d *Description) raftWire() target.RaftWire {
	if !d.tapped() {
		return target.RaftWire{}
	}
	w := target.RaftWire{Protocol: d.library(), AllVote: d.allVote()}
	w.NoSync = true // go.mod does not say that the log is in the data directory
	if d.Raft != nil {
		w.Prefix = d.Raft.Prefix
		w.NoSync = d.Volatile || d.Raft.NoSync
	}
	return w
}

// RaftWire implements [target.Tappable]. It is used only if the library's transport is known.
func (t *Target) RaftWire() target.RaftWire { return t.description.raftWire() }

// StepKinds implements [target.StepParser].
func (t *Target) StepKinds() []string { return t.description.logs().StepKinds() }

// ParseStep implements [target.StepParser].
func (t *Target) ParseStep(line []byte) (history.Step, bool) {
	return t.description.logs().ParseStep(line)
}

// MembersAfter implements [target.RequestRelay].
func (t *Target) MembersAfter(line []byte, before int) (after int, ok bool) {
	return t.description.logs().MembersAfter(line, before)
}

// ReplaysChanges implements [target.RequestRelay].
func (t *Target) ReplaysChanges() bool { return t.description.logs() == libraries.EtcdRaftLogs }

// Traits implements [target.TraitReporter] with what sunder has concluded from the file.
func (t *Target) Traits() map[history.Trait]bool {
	d := &t.description
	if d.library() == "" && !d.offers(requestAdd) {
		return nil
	}
	votersFromStart := d.allVote() && d.Start != startInOrder
	return map[history.Trait]bool{
		history.ImpliedClaims:     d.Claim == "" && d.claim != nil,
		history.ImpliedTransport:  d.Raft == nil && d.tapped(),
		history.JoinsAtLaunch:     !votersFromStart,
		history.OffersReplacement: d.offers(requestAdd),
	}
}
