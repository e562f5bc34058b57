package yamlfile

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/internal/limits"
)

func TestOrdinaryFilesAreRead(t *testing.T) {
	const plain = "a: é\n"
	for name, c := range map[string]struct{ text, want string }{
		"byte order mark":          {"\xef\xbb\xbf" + plain, plain},
		"Windows line ends":        {"a: é\r\n", plain},
		"UTF-16":                   {"\xff\xfea\x00:\x00 \x00\xe9\x00\r\x00\n\x00", plain},
		"empty":                    {"", ""},
		"document markers":         {text: "%YAML 1.2\n---\na: 1\n...\n"},
		"a last separator":         {text: "a: 1\n---\n"},
		"aliases and merges":       {text: "a: &x {b: 1}\nc: *x\nd: {<<: *x}\n"},
		"brackets in a text":       {text: "a: |\n" + strings.Repeat("  [\n", 2*limits.YAMLDepth)},
		"no-break spaces in texts": {text: "a: b:\u00a0c\nd: |\n  e:\u00a0f\n"},
		"a long and flat list":     {text: strings.Repeat("- [a]\n", 2*limits.YAMLDepth)},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Parse("f.yaml", []byte(c.text))
			require.NoError(t, err)
			got, err := normalize([]byte(c.text))
			require.NoError(t, err)
			require.Equal(t, cmp.Or(c.want, c.text), string(got))
		})
	}
}

// doubling returns a document with levels of aliases, each of which has twice the size of the one before.
func doubling(first string, levels int) string {
	text := "- &a0 " + first + "\n"
	for i := range levels {
		text += fmt.Sprintf("- &a%d [*a%d, *a%[2]d]\n", i+1, i)
	}
	return text
}

var refused = map[string]struct{ text, says string }{
	"two documents":               {"a: 1\n---\nb: 2\n", "f.yaml:3:2: the file has a second YAML document"},
	"after an empty one":          {"a: 1\n---\n---\nb: 2\n", "f.yaml:4:2: the file has a second YAML document"},
	"no-break space":              {"a:\u00a01\nb: 2\n", "f.yaml:1:3: YAML does not take a no-break space"},
	"no-break space in a section": {"a:\n  b:\u00a01\n", "f.yaml:2:5: YAML does not take a no-break space"},
	"syntax":                      {"a: [1\n", "f.yaml: [1:4]"},
	"a long wrong line":           {"a: [" + strings.Repeat("x", 100_000), "f.yaml: [1:4]"},
	"brackets":                    {strings.Repeat("[", 10_000), "f.yaml:1:101: values are nested more than 100 deep"},
	"dashes":                      {strings.Repeat("- ", 10_000), "values are nested more than 100 deep"},
	"many aliases":                {doubling("x", 100), "aliases expand to more than the limit of 32 MiB"},
	"large aliases":               {doubling(strings.Repeat("x", 100_000), 9), "aliases expand"},
	"a large block":               {doubling("|\n  "+strings.Repeat("x", 100_000), 9), "aliases expand"},
	"an endless alias":            {"&a [*a]", `f.yaml:1:5: the alias comes before the end of its anchor`},
	"size":                        {strings.Repeat("#", limits.YAMLBytes+1), "f.yaml: the text is larger than the limit of 512 KiB"},
	"half a character":            {"\xff\xfea", "in the middle of a UTF-16 character"},
}

func TestRefusals(t *testing.T) {
	for name, c := range refused {
		t.Run(name, func(t *testing.T) {
			_, err := Parse("f.yaml", []byte(c.text))
			require.ErrorContains(t, err, c.says)
			require.Less(t, len(err.Error()), 2000)
		})
	}
}

func TestReadIsBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	path := filepath.Join(t.TempDir(), "f.yaml")
	require.NoError(t, os.WriteFile(path, []byte("a: 1\n"), 0o600))
	text, err := Read(path)
	require.NoError(t, err)
	require.Equal(t, "a: 1\n", string(text))
	require.NoError(t, os.Truncate(path, 1<<32))
	_, err = Read(path)
	require.ErrorContains(t, err, "larger than the limit of 64 MiB")
}

func TestLocate(t *testing.T) {
	d, err := Parse("f.yaml", []byte("runs:\n  - seed: 1\n  - seed: 2\n"))
	require.NoError(t, err)
	for path, want := range map[string][2]int{"runs[1].seed": {3, 11}, "runs[2]": {}, "other": {}, "[[": {}} {
		line, column := d.Locate(path)
		require.Equal(t, want, [2]int{line, column}, path)
	}
}

func TestParseAll(t *testing.T) {
	documents, err := ParseAll("f.yaml", []byte("---\n# empty\n---\na: &x {b: 010}\nc: {<<: *x, d: !reset [~]}\n---\n---\n- e\n...\n---\n"))
	require.NoError(t, err)
	require.Len(t, documents, 2)
	require.Equal(t, &Node{Kind: Scalar, Text: "010", File: "f.yaml", Line: 4}, documents[0].Get("c", "b"))
	require.Equal(t, "!reset", documents[0].Get("c", "d").Tag)
	require.True(t, documents[0].Get("c", "d").List[0].Is(Null))
	require.Empty(t, documents[0].TextAt("no", "such"))
	require.Equal(t, "e", documents[1].List[0].Text)

	_, err = ParseAll("f.yaml", []byte("a: &x 1\n---\nb: *x\n"))
	require.ErrorContains(t, err, "f.yaml:3:4: the alias")
	_, err = ParseAll("f.yaml", []byte(strings.Repeat("---\n"+doubling(strings.Repeat("x", 100_000), 6), 4)))
	require.ErrorContains(t, err, "aliases expand")
}
