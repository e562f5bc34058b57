package nodelog

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestARefusedFlagIsNotHiddenByTheUsage(t *testing.T) {
	files, err := Create(t.TempDir(), []string{"n1"})
	require.NoError(t, err)
	const refusal = `invalid value "1s" for flag -election-timeout: parse error`
	fmt.Fprint(files["n1"], refusal, strings.Repeat("\nusage", tailSize))
	require.Equal(t, []string{refusal}, files["n1"].Last())
	require.NoError(t, files.Close())
}
