package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The files in testdata/released are from the manual of the last release. Today's manual is no substitute, because
// 'make docs' would remove a flag from it together with the code. Delete a line only with an upgrade step.

func TestReleasedCommandsAreAccepted(t *testing.T) {
	commands := string(storedBytes(t, "testdata/released/commands.txt"))
	t.Chdir(root) // flags name the repository's examples
	for line := range strings.Lines(commands) {
		understood(t, app{Catalogue: Default()}, "the last release", words(line)[1:])
	}
}

// Each line has a command and its flags.
func TestReleasedFlagsExist(t *testing.T) {
	for line := range strings.Lines(string(storedBytes(t, "testdata/released/flags.txt"))) {
		name, flags, _ := strings.Cut(line, ":")
		cmd, rest, err := app{Catalogue: Default()}.newRoot().Find(strings.Fields(name))
		require.NoError(t, err)
		require.Empty(t, rest, "there is no command %q", name)
		for flag := range strings.FieldsSeq(flags) {
			if long, ok := strings.CutPrefix(flag, "--"); ok {
				assert.NotNil(t, cmd.Flags().Lookup(long), "%s %s", name, flag)
			} else {
				assert.NotNil(t, cmd.Flags().ShorthandLookup(flag[1:]), "%s %s", name, flag)
			}
		}
	}
}
