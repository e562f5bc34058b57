package replay

import (
	"flag"
	"testing"
)

// These tests are sequential, and slow under the race detector, so -short skips them all.
func TestMain(m *testing.M) {
	flag.Parse()
	if !testing.Short() {
		m.Run()
	}
}
