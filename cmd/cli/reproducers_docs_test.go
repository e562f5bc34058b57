package cli

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
)

// Every reproducer of the manual pins a release, names a valid finding and has a rate. Its page ends a section with it,
// and the suite beside it can plan its run.
func TestReproducersInDocs(t *testing.T) {
	paths := sourceFiles(t, `^docs/examples/reproducers/`)
	a := app{Catalogue: Default()}
	const suite = "docs/examples/reproducers.yaml"
	_, err := a.readSuite(suite)
	require.NoError(t, err)

	listed := string(storedBytes(t, suite))
	commands := codeBlocks(t, "docs/project/findings.md", "sh")
	for _, path := range paths {
		assert.Contains(t, listed, "- reproducer: "+path+"\n")
		assert.Contains(t, commands, "sunder repeat "+path+"\n")

		r, err := reproducer.Read(path)
		require.NoError(t, err)
		assert.Regexp(t, `@v\d+\.\d+\.\d+`, r.Target, path)
		assert.True(t, r.IsMeasured(), "%s needs a rate; run 'sunder repeat --measure'", path)
		assert.Positive(t, r.Rate.Hits, path)
		_, err = a.Checkers.CheckSignature(r.Finding)
		assert.NoError(t, err, path)
	}
}
