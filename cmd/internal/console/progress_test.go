package console

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// A long check prints its progress every few seconds; a short one prints nothing.
func TestLongCheckReportsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		progress := CheckProgress(&out)
		for done := range 9 {
			time.Sleep(time.Second)
			progress("linear", done+1, 9)
		}
		require.Equal(t, "   3.0 s  checking linear: 4 of 9 keys done\n   6.0 s  checking linear: 7 of 9 keys done\n", out.String())
	})
}
