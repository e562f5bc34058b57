package sunder_test

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const module = "github.com/sunder-dev/sunder"

// The compiler forbids import cycles. This test forbids the other imports that would break the architecture.
func TestImports(t *testing.T) {
	const data = `harness/(history.*|foreign|prose|secret|wait)`
	// The first rule that matches a package applies.
	rules := []struct{ packages, mayImport, why string }{
		{`harness/history.*`, data + `|harness/internal/(limits|traceback)`, "a history is read without a cluster"},
		{`harness.*`, `harness.*`, "the engine knows no particular fault, target or verdict"},
		{`checkers.*`, data + `|checkers.*`, "checkers see only the history"},
		{`reports.*`, data + `|checkers.*|reports.*`, "reports see only the history and the results"},
		{`nemesis.*`, `harness.*|nemesis.*`, "faults work with any target"},
		{`workloads.*`, `harness.*|workloads.*`, "workloads work with any target"},
		{`targets/raft/internal/core`, ``, "the core is pure"},
		{`targets/.*`, `harness.*|targets/.*|workloads|checkers/(ddmin|serial|precondition)`, "a target does not judge itself"},
	}
	matches := func(pattern, path string) bool { return regexp.MustCompile("^(" + pattern + ")$").MatchString(path) }
	out, err := exec.Command("go", "list", "-f", `{{.ImportPath}} {{join .Imports " "}}`, "./...").Output()
	require.NoError(t, err)
	for line := range strings.Lines(string(out)) {
		paths := strings.Fields(line)
		name := strings.TrimPrefix(paths[0], module+"/")
		for _, rule := range rules {
			if !matches(rule.packages, name) {
				continue
			}
			for _, imported := range paths[1:] {
				if ours, ok := strings.CutPrefix(imported, module+"/"); ok && !matches(rule.mayImport, ours) {
					t.Errorf("%s must not import %s: %s", name, ours, rule.why)
				}
			}
			break
		}
	}
}

// A package is public only if the manual shows it, or code in another top-level directory imports it.
func TestPublicPackages(t *testing.T) {
	documented := []string{"", "cmd/cli", "cmd/sunder", "nemesis/deedtest", "targets/raft/sim"}
	const format = `{{.ImportPath}} {{join .Imports " "}} {{join .TestImports " "}} {{join .XTestImports " "}}`
	out, err := exec.Command("go", "list", "-tags", "integration", "-f", format, "./...").Output()
	require.NoError(t, err)

	relative := func(path string) string { return strings.TrimPrefix(strings.TrimPrefix(path, module), "/") }
	topLevel := func(path string) string { return strings.Split(relative(path), "/")[0] }
	var public []string
	shared := map[string]bool{}
	for line := range strings.Lines(string(out)) {
		paths := strings.Fields(line)
		if !strings.Contains(paths[0], "/internal/") {
			public = append(public, paths[0])
		}
		for _, imported := range paths[1:] {
			if topLevel(imported) != topLevel(paths[0]) {
				shared[imported] = true
			}
		}
	}
	for _, path := range public {
		if !shared[path] && !slices.Contains(documented, relative(path)) {
			t.Errorf("%s belongs below an internal directory", relative(path))
		}
	}
}
