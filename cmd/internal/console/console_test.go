package console

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestItem(t *testing.T) {
	const text = "one two three four five six seven eight ::nine ten"
	for _, c := range []struct {
		name       string
		width      int
		text, want string
	}{
		{"no width", 0, text, "label: " + text + "\n"},
		{"wraps at words", 41, text, "label: one two three four five six seven\n       eight ::nine ten\n"},
		{"escapes a wrapped CI command", 47, text, "label: one two three four five six seven eight\n       \\u003a:nine ten\n"},
		{"escapes control characters", 0, "a\nb\x1b[2J", `label: a\nb\x1b[2J` + "\n"},
		{"narrower than the label", 3, "one two", "label: one two\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var out strings.Builder
			Printer{&out, c.width}.Item("label: ", c.text)
			require.Equal(t, c.want, out.String())
		})
	}
}

func TestWidthComesFromColumns(t *testing.T) {
	for value, want := range map[string]int{"": 0, "wide": 0, "-1": 0, "72": 72} {
		t.Setenv("COLUMNS", value)
		require.Equal(t, want, New(&strings.Builder{}).Width, value)
	}
}

func TestClip(t *testing.T) {
	for _, c := range []struct {
		text  string
		width int
		want  string
	}{
		{"load", 0, "load"},
		{"load", 4, "load"},
		{"load, 123 ok", 8, "load…"},
		{"löad 123 ok", 9, "löad 123…"},
		{"überlong", 5, "über…"},
	} {
		require.Equal(t, c.want, clip(c.text, c.width))
	}
}

func TestNoColourInFiles(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "f"))
	require.NoError(t, err)
	defer f.Close()
	require.Equal(t, "VALID", New(f).colour(checking.Valid, "VALID"))
	require.Equal(t, "VALID", New(&strings.Builder{}).colour(checking.Valid, "VALID"))
}

func TestProgress(t *testing.T) {
	t.Setenv("COLUMNS", "")
	var out strings.Builder
	d := NewProgress(&out)
	p := harness.Progress{Phase: history.PhaseLoad, OK: 90, Fail: 12, Mismatch: 10, Info: 1, Leader: "n2", Term: 3}
	d.Update(p)
	d.Update(p) // too soon for another line
	p.Finding = &history.Finding{Checker: "linear", At: history.Never, Why: "stale\nread"}
	d.Update(p)
	d.Update(p)
	d.End()
	require.Equal(t, "   0.0 s  load     100 completed  2 without effect  1 indeterminate  leader n2 term 3  no fault\n"+
		`Checker linear found a violation: stale\nread`+"\n", out.String())
}
