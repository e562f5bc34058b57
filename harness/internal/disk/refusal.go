package disk

import (
	"slices"
	"sync"
	"syscall"

	"github.com/sunder-dev/sunder/harness/node"
)

// refusal injects errors into file operations.
type refusal struct {
	mu     sync.Mutex
	of     node.DiskError
	spared []identity
	felt   chan struct{} // closed when a call has failed
}

// set chooses the kind of error, and the files that it does not hit. "" is none.
func (r *refusal) set(of node.DiskError, spared []identity) (felt <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.of = of
	r.spared = spared
	r.felt = make(chan struct{})
	return r.felt
}

// failures describes each kind of error.
var failures = map[node.DiskError]struct {
	errno syscall.Errno
	once  bool
}{
	node.SyncFails:      {syscall.EIO, true}, // Linux reports a failed writeback only once
	node.ReadsFail:      {syscall.EIO, false},
	node.WritesFail:     {syscall.EIO, false},
	node.DiskFull:       {syscall.ENOSPC, false},
	node.EverySyncFails: {syscall.EIO, false},
	node.OneSyncFails:   {syscall.EIO, true},
	node.OneWriteFails:  {syscall.EIO, true},
	node.FullOnce:       {syscall.ENOSPC, true},
	node.ShortWrite:     {syscall.ENOSPC, true},
	node.CatchSync:      {syscall.EINTR, true}, // only a killed process gets it
	node.CatchGrowth:    {syscall.EINTR, true},
}

// noFile stands for a directory, or a file that does not exist yet. It is never spared.
var noFile identity

// strikes returns the error for an operation on a file that can fail in the given ways, or 0.
func (r *refusal) strikes(file identity, kinds ...node.DiskError) syscall.Errno {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Contains(kinds, r.of) || slices.Contains(r.spared, file) {
		return 0
	}
	select {
	case <-r.felt:
		if failures[r.of].once {
			return 0
		}
	default:
		close(r.felt)
	}
	return failures[r.of].errno
}

// catching reports whether a sync that was caught must still wait.
func (r *refusal) catching() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.of == node.CatchSync || r.of == node.CatchGrowth
}
