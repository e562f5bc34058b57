package yamlfile

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Either Parse rejects a text with a short message, or it is decoded without crashing.
func FuzzCheck(f *testing.F) {
	for _, seed := range []string{
		"a: [1, {b: c}]\r\nd: |\n  text\n", "\ufeff%YAML 1.2\n---\na: &x [1]\nb: *x\n<<: {c: !!str 1}\n", "\xff\xfea\x00:\x00",
		"a: 1\n---\nb: 2\n", "&a [*a]", "? - - a\n: b\n",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		d, err := Parse("f.yaml", text)
		if err != nil {
			require.Less(t, len(err.Error()), 1100)
			return
		}
		var value any
		_ = d.Decode(&value)
		_ = d.Decode(new(sample))
		d.Locate("a[1].b")
	})
}
