// Package gctune fits Go's garbage collector to long histories and small machines.
package gctune

import (
	"math"
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

const (
	// percent is how much the heap grows between collections. Go's default doubles it, but much of a large heap is the
	// history, which has no pointers and costs the collector nothing.
	percent = 30
	// ballastBytes keeps collections rare while the heap is small, as it is in a controller under load.
	ballastBytes = 64 << 20
)

// ballast counts as heap, but is never touched and so takes no memory.
var ballast []byte //nolint:unused // only its size matters

// Apply tunes the collector of this process. GOGC and GOMEMLIMIT keep their effect.
func Apply() {
	if limit, ok := limitOf(memlimit.FromCgroup, memlimit.FromSystem); ok && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(limit)
	}
	// The ballast counts against the limit, and a small limit keeps the heap small anyway.
	const leastLimit = 8 * ballastBytes
	if os.Getenv("GOGC") == "" && debug.SetMemoryLimit(-1) >= leastLimit {
		ballast = make([]byte, ballastBytes)
		debug.SetGCPercent(percent)
	}
}

// limitOf returns three quarters of the least known limit. The rest is for the servers, which may share it.
func limitOf(sources ...memlimit.Provider) (limit int64, ok bool) {
	for _, source := range sources {
		bytes, err := source()
		if err != nil || bytes == 0 { // there is no such limit, or this system does not tell
			continue
		}
		if share := int64(min(bytes, math.MaxInt64)) / 4 * 3; !ok || share < limit {
			limit, ok = share, true
		}
	}
	return limit, ok
}
