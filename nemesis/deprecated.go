package nemesis

import (
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
)

// All has the families that [Parse] knows.
//
// Deprecated: Use [Default].
var All map[string]Family = Default()

// Parse parses a value of --nemesis with the families of [All].
//
// Deprecated: Use [Families.Parse].
func Parse(spec string, hold, rest time.Duration) ([]fault.Stream, error) {
	return Families(All).Parse(spec, hold, rest)
}
