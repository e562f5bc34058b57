//go:build integration

package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

func TestThresholdsSetTheExitCode(t *testing.T) {
	clitest.Parallel(t)
	stdout, _ := live(t, child.Valid, timetable{hold: 3 * fastElections.hold, tail: fastElections.tail}.run(t,
		"--threshold failover.max<1m", "kill leader")...)
	require.Regexp(t, `threshold +valid +failover.max<1m holds`, stdout)
	dir := filepath.Dir(lastPage(stdout))

	code, stdout, _ := typed(t, "check", dir, "--threshold", "failover{pause}.max<1m")
	require.Equal(t, child.Unknown, code, stdout)
	code, stdout, _ = typed(t, "check", dir, "--threshold", "downtime.max<1us")
	require.Contains(t, stdout, "downtime.max<1us is exceeded")
	want := child.Invalid
	if strings.Contains(stdout, "starved") {
		want = child.Unknown
	}
	require.Equal(t, want, code, stdout)
	code, _, stderr := typed(t, "run", "--threshold", "failover<3s")
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "is not a threshold")
}
