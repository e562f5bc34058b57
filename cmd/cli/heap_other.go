//go:build !linux

package cli

// prepareHeap does nothing: only Linux takes advice on huge pages.
func prepareHeap(int64) {}
