package node

import (
	"context"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"
)

// Wiper is a node whose disk can be wiped while it is down.
type Wiper interface {
	// Wipe removes everything that the node has stored, and returns its size.
	Wipe(ctx context.Context) (bytes int64, err error)
}

// FaultyDisk is a node whose disk can lose unsynced data, be slow, or return errors.
type FaultyDisk interface {
	// LoseUnsynced simulates a power failure. It removes everything that the node has written but not synced; the
	// node's process must have ended. If torn is not nil, some randomly chosen pages survive, regardless of the order
	// in which they were written.
	LoseUnsynced(torn *rand.Rand) (DiskLoss, error)
	// LoseNames undoes the changes of directories that the node has not synced, and returns how many entries that
	// affects; the node's process must have ended. It needs [capability.NodeFileNames].
	LoseNames() (int, error)
	// SlowSyncs delays every sync, until it is called with 0. The channel is closed when the first sync is delayed.
	SlowSyncs(by time.Duration) (felt <-chan struct{})
	// FailDisk makes file operations fail, until it is called with "". The channel is closed at the first failure.
	FailDisk(how DiskError) (felt <-chan struct{})
}

// DiskLoss counts the unsynced data that a power failure destroyed.
type DiskLoss struct {
	Files int `json:"files"`
	Pages int `json:"pages"` // of 4 KiB
}

// DiskError is a way in which a disk fails.
type DiskError string

// The values of DiskError.
const (
	// SyncFails fails one sync, whose data does not reach the disk. Later syncs succeed but do not write this data
	// either, because Linux regards it as already written.
	SyncFails DiskError = "sync"
	// ReadsFail fails every read. A process that has mapped a file into memory gets SIGBUS.
	ReadsFail DiskError = "read"
	// WritesFail fails every write.
	WritesFail DiskError = "write"
	// DiskFull fails every write for lack of space, even an overwrite, as on a copy-on-write file system.
	DiskFull DiskError = "full"
)

// EverySyncFails fails every sync as [OneSyncFails] does, for a server that is not killed afterwards.
const EverySyncFails DiskError = "every-sync"

// These values of DiskError fail a single call, for a server that is not killed afterwards.
const (
	// OneSyncFails is like [SyncFails]. Its data also leaves the page cache once the file is closed, so that the next
	// process does not build on data that the disk lacks.
	OneSyncFails DiskError = "one-sync"
	// OneWriteFails fails a write with EIO, and FullOnce a write, an allocation or the creation of a file with ENOSPC.
	OneWriteFails DiskError = "one-write"
	FullOnce      DiskError = "one-full"
	// ShortWrite ends a write at a page boundary for lack of space. A write of the rest fails with ENOSPC.
	ShortWrite DiskError = "short-write"
)

// These values of DiskError fail nothing, but prepare a power failure. They block the next sync of records
// that span sectors, until the error is healed or the process is killed. A torn power failure then keeps sectors of
// that file, and not pages.
const (
	CatchSync DiskError = "catch-sync"
	// CatchGrowth waits for a sync whose data also extends its file.
	CatchGrowth DiskError = "catch-growth"
)

// Sparing returns an error that does not hit the n open files that were written most often. Under load, a server's log
// would otherwise get every single error.
func (e DiskError) Sparing(n int) DiskError {
	if n == 0 {
		return e
	}
	return e + "/" + DiskError(strconv.Itoa(n))
}

// Split is the inverse of [DiskError.Sparing].
func (e DiskError) Split() (plain DiskError, spared int) {
	name, count, _ := strings.Cut(string(e), "/")
	n, _ := strconv.ParseUint(count, 10, 16) // 0 if there is no count
	return DiskError(name), int(n)
}

// Corruptible is a node whose files can be corrupted while it is down (bit rot).
type Corruptible interface {
	// Damage corrupts one of the node's files, and describes the file and the position.
	Damage(how Damage, r *rand.Rand) (what string, err error)
	// Restore undoes any damage. Accept makes it permanent.
	Restore() error
	Accept() error
}

// Damage is a way in which a file is corrupted.
type Damage string

// The values of Damage.
const (
	BitFlipped Damage = "flip"     // one bit is inverted
	PageZeroed Damage = "zero"     // a page of 4 KiB is zeroed
	Truncated  Damage = "truncate" // the file is cut within the last page that contains data
)

// DiskCopier is a node whose data directory is on another machine. Its fleet's [LocalDisks] names a directory for a
// copy. The node has no process during either method.
type DiskCopier interface {
	// Download replaces a local directory with a copy of the node's files.
	Download(ctx context.Context, dir string) error
	// Upload copies a local directory to the node's empty disk.
	Upload(ctx context.Context, dir string) error
}

// MetadataLoser is a [FaultyDisk] whose power failures can also undo changes of directories.
type MetadataLoser interface {
	// LoseMetadata begins such a power failure, and returns the affected paths. LoseUnsynced completes it. The seed
	// chooses what is lost, and 0 loses all that can be. Names that match a pattern in keep are never lost.
	LoseMetadata(seed uint64, keep []string) (paths []string, err error)
}
