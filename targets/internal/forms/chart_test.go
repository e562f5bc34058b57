package forms

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"
)

// filler returns about 100 KB of resources of a kind for each count.
func filler(kind string, count int) string {
	var b strings.Builder
	for i := range count {
		fmt.Fprintf(&b, "---\nkind: %s\nmetadata: {name: r%d}\nspec:\n", kind, i)
		for j := range 1000 {
			fmt.Fprintf(&b, "  field%d:\n    description: One option of the resource, which has a default value.\n    type: string\n", j)
		}
	}
	return b.String()
}

func TestLargeCharts(t *testing.T) {
	pod := "---\n" + podWith("args: [--a]")
	padding := strings.Repeat("# filler\n", 100_000)
	chart := filler("CustomResourceDefinition", 30) + filler("Role", 6) + pod
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(chart, "\n", "\r\n"))
	require.NoError(t, err)
	checkExamples(t, map[string]example{
		"several megabytes":  {text: chart, args: "--a"},
		"from PowerShell":    {text: utf16, args: "--a"},
		"a large definition": {text: "kind: CustomResourceDefinition\n" + padding + pod, args: "--a"},
		"a large ConfigMap":  {text: "kind: ConfigMap\n" + padding + pod, args: "--a", warning: "512 KiB in the ConfigMap at line 1"},
		"large JSON":         {text: `{"apiVersion": "v1", "a": "` + strings.Repeat("a", 1<<20) + `"}`, problem: "512 KiB; give only"},
		"a large workload":   {text: pod + padding, problem: "file:1: .*limit of 512 KiB; give only"},
		"lines":              {text: filler("Role", 6) + "---\n" + podWith("command: etcd"), problem: "file:18028: command"},
		"a template":         {text: filler("Role", 6) + "---\na: {{ .Values.a }}: b\n", problem: "unrendered Helm template"},
	})
}

// BenchmarkChart shows how the cost grows with the size. Definitions are skipped, and other resources parsed.
func BenchmarkChart(b *testing.B) {
	for _, kind := range []string{"CustomResourceDefinition", "Role"} {
		for _, megabytes := range []int{5, 50} {
			b.Run(fmt.Sprintf("%s/%dMB", kind, megabytes), func(b *testing.B) {
				name := filepath.Join(b.TempDir(), "chart.yaml")
				require.NoError(b, os.WriteFile(name, []byte(podWith("image: etcd")+filler(kind, 10*megabytes)), 0o600))
				b.ReportAllocs()
				for b.Loop() {
					_, problems := Read([]string{name}, etcd)
					require.Empty(b, problems)
				}
			})
		}
	}
}
