package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/doctor"
)

func TestDoctorQuotesTheLastLinesOfANode(t *testing.T) {
	var out strings.Builder
	printStep(&out, doctor.Step{What: "n1", Understood: "exited by itself", Skipped: true, Log: []string{"bad\x1b[2J file"}})
	require.Equal(t, "?    n1: exited by itself\n       | bad\\x1b[2J file\n", out.String())
}
