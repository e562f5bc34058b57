package checktest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
)

// jsonFields formats the typed fields of a finding for a table: the anomaly and variant, the key, the term, and the
// node and millisecond of each event of the proof. The culprit is marked, as in "lost-element key=s n1@1 !n1@3".
func jsonFields(f checking.Finding) string {
	text := prose.Slug(f.Anomaly.Name) + prose.IfSet("/%s", f.Variant) + prose.IfSet(" key=%s", f.Key) +
		prose.IfSet(" term=%d", f.Term)
	for _, e := range f.Proof {
		text += " "
		if e.Culprit {
			text += "!"
		}
		text += fmt.Sprintf("%s@%d", e.Node, e.At.Milliseconds())
	}
	return text
}

// RequireResult requires a verdict and, unless it is empty, a detail. For a violation, that is the [jsonFields] of the
// first finding; a fact that only the sentence has may follow after "; ". Other results have no typed reason, so their
// detail is a part of their sentence.
func RequireResult(t testing.TB, r checking.Result, verdict checking.Verdict, detail string) {
	t.Helper()
	require.Equal(t, verdict, r.Verdict, r.Why)
	if verdict != checking.Invalid {
		require.Contains(t, r.Why, detail)
	} else if detail != "" {
		fields, fact, _ := strings.Cut(detail, "; ")
		require.Equal(t, fields, jsonFields(r.Findings[0]), r.Why)
		require.Contains(t, r.Why, fact)
	}
}
