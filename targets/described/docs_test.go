package described

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The tutorial's target file matches the example store.
func TestTheTutorialsFile(t *testing.T) {
	bin := t.TempDir() // the files must name a program that exists; it is not run
	require.NoError(t, os.WriteFile(filepath.Join(bin, "python3"), nil, 0o755))
	t.Setenv("PATH", bin)
	page, err := os.ReadFile("../../docs/your-system/tutorial.md")
	require.NoError(t, err)
	block := regexp.MustCompile("(?s)```yaml\n# mydb.yaml\n(.*?)```").FindSubmatch(page)
	require.NotNil(t, block)
	d, err := Parse(filepath.Join("../../docs/examples/python", "mydb.yaml"), block[1])
	require.NoError(t, err)
	whole, err := Read("../../docs/examples/python/store.yaml")
	require.NoError(t, err)
	require.Equal(t, whole.Read, d.Read)
	require.Equal(t, whole.Write, d.Write)
	require.ElementsMatch(t, whole.Arguments, d.Arguments)
}

// The tutorial shows the whole target file of its service, in two parts.
func TestTheTutorialsService(t *testing.T) {
	page, err := os.ReadFile("../../docs/your-system/tutorial.md")
	require.NoError(t, err)
	for _, name := range []string{"first.yaml", "kv.yaml"} {
		file, err := os.ReadFile("../../docs/examples/hashicorp-raft/" + name)
		require.NoError(t, err)
		lines := slices.Collect(strings.Lines(string(file)))
		for _, line := range lines[1:] {
			require.Contains(t, string(page), "\n"+line)
		}
	}
}

// Each YAML block of the guides is a valid target file, once it has the required fields that it leaves out.
func TestTheGuidesFiles(t *testing.T) {
	bin := t.TempDir()
	for _, program := range []string{"python3", "initdb", "psql"} {
		require.NoError(t, os.WriteFile(filepath.Join(bin, program), nil, 0o755))
	}
	t.Setenv("PATH", bin)
	required := map[string]string{ // by the fields that make the line unnecessary
		"program|build":          "program: python3\n",
		"read|driver|maelstrom":  "read: {method: GET, path: /}\n",
		"write|driver|maelstrom": "write: {method: PUT, path: /}\n",
	}
	for _, name := range []string{"tutorial.md", "target-files.md"} {
		page, err := os.ReadFile(filepath.Join("../../docs/your-system", name))
		require.NoError(t, err)
		blocks := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(string(page), -1)
		require.NotEmpty(t, blocks)
		for _, block := range blocks {
			text := block[1]
			for fields, line := range required {
				if !regexp.MustCompile("(?m)^(" + fields + "):").MatchString(text) {
					text += line
				}
			}
			_, err := Parse("mydb.yaml", []byte(text))
			require.NoError(t, err, "%s:\n%s", name, text)
		}
	}
}
