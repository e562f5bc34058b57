package disk

import (
	"sync"
	"syscall"

	"github.com/sunder-dev/sunder/harness/node"
)

// refusal injects errors into file operations.
type refusal struct {
	mu   sync.Mutex
	of   node.DiskError
	felt chan struct{} // closed when a call has failed
}

// set chooses the kind of error. "" is none.
func (r *refusal) set(of node.DiskError) (felt <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.of, r.felt = of, make(chan struct{})
	return r.felt
}

// errnos has the error number of each kind.
var errnos = map[node.DiskError]syscall.Errno{
	node.SyncFails: syscall.EIO, node.ReadsFail: syscall.EIO, node.WritesFail: syscall.EIO,
	node.DiskFull: syscall.ENOSPC,
}

// strikes returns the error for an operation that can fail in the given ways, or 0.
func (r *refusal) strikes(kinds ...node.DiskError) syscall.Errno {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, kind := range kinds {
		if r.of != kind {
			continue
		}
		select {
		case <-r.felt:
			if kind == node.SyncFails {
				return 0 // Linux reports a failed writeback only once
			}
		default:
			close(r.felt)
		}
		return errnos[kind]
	}
	return 0
}
