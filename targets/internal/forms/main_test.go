package forms

import (
	goflag "flag" // the package has a type of that name
	"testing"
)

// These tests are sequential, and slow under the race detector, so -short skips them all.
func TestMain(m *testing.M) {
	goflag.Parse()
	if !testing.Short() {
		m.Run()
	}
}
