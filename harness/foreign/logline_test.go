package foreign

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLogMessage(t *testing.T) {
	for line, want := range map[string]string{
		`{"level":"fatal","msg":"no \"WAL\"","error":"gap","stacktrace":"ma…`: `no "WAL": gap`,
		`{"@message":"no log","error":"out of ra…`:                            "no log: out of ra…",
		`{"msg":"stopped"}`:      "stopped",
		`{"level":"fatal"}`:      `{"level":"fatal"}`,
		`panic: bad {"msg":"a"}`: `panic: bad {"msg":"a"}`,
	} {
		require.Equal(t, want, LogMessage(line))
	}
}

func TestClipLogLineKeepsTheError(t *testing.T) {
	line := `{"msg":"no WAL","path":"` + strings.Repeat("x", 100) + `","error":"gap"}`
	require.Equal(t, "no WAL: gap", LogMessage(ClipLogLine(line, 50)))
	require.Equal(t, line, ClipLogLine(line, 200))
}
