package input

import (
	"runtime"
	"syscall"
)

// prepareHeap asks for huge pages for the memory that a large history file will take. Page faults are otherwise a
// third of the time to check registers. The advice belongs to the addresses, which the heap reuses once the block has
// been collected. The block is never touched, so it takes no memory itself.
func prepareHeap(fileBytes int64) {
	const least, most = 32 << 20, 512 << 20
	if fileBytes < least {
		return
	}
	_ = syscall.Madvise(make([]byte, min(2*fileBytes, most)), syscall.MADV_HUGEPAGE) // the kernel may not have them
	runtime.GC()
}
