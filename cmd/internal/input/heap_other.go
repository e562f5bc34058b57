//go:build !linux

package input

// prepareHeap does nothing: only Linux takes advice on huge pages.
func prepareHeap(int64) {}
