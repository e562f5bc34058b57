package reproducer

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFilesBeyondTheLimitsAreRefused(t *testing.T) {
	var flags, aliases []string
	for i := range maxFlags + 1 {
		flags = append(flags, fmt.Sprintf("f%d: 1", i))
	}
	for i := range 5 {
		aliases = append(aliases, fmt.Sprintf("a%d: &a%[1]d [%s]", i+1, strings.Repeat(fmt.Sprintf("*a%d,", i), 10)))
	}

	for want, text := range map[string]string{
		"at most 200 flags": "flags: {" + strings.Join(flags, ", ") + "}",
		"at most 64 KiB":    "flags: {program: " + strings.Repeat("a", maxFlagBytes+1) + "}",
		"at most 100 files": "flags: {program: '" + strings.Repeat("a,", maxPaths) + "a'}",
		"at most 1 MiB":     "schedule: {faults: [{a0: &a0 x, " + strings.Join(aliases, ", ") + "}]}",
		"at most 20 deep":   "schedule: {faults: [" + strings.Repeat("[", 21) + strings.Repeat("]", 21) + "]}",
	} {
		_, err := Read(writeFile(t, filepath.Join(t.TempDir(), File), "finding: a/b\n"+text))
		require.ErrorContains(t, err, want)
		require.Less(t, len(err.Error()), 400)
	}
}
