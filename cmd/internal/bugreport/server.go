package bugreport

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/reports/story"
)

// line returns an event as a request or an answer in the server's API, or as it was recorded if that is unknown.
func line(h *history.History, test history.Test, e history.Event) string {
	recorded := fmt.Sprintf("%.6fs %s", e.At.Seconds(), bytes.TrimSpace(e.Line()))
	if e.Process < 0 {
		return recorded
	}
	exchange, ok := test.API.Calls[cmp.Or(test.WorkloadOf(e.Process), test.Workload)+"/"+e.F]
	if !ok {
		return recorded
	}

	call := h.Event(h.Invocation(e.Index))
	old, value := json.RawMessage{}, call.Value
	var pair []json.RawMessage
	if json.Unmarshal(value, &pair) == nil && len(pair) == 2 {
		old, value = pair[0], pair[1]
	}
	ttl := "unknown" // "{ttl}" is the TTL of the workload lease, in seconds of the members' clocks
	if d, err := time.ParseDuration(test.Options["lease-ttl"]); err == nil {
		ttl = fmt.Sprint(int(d.Seconds() * float64(max(test.Speed, 1))))
	}
	fill := strings.NewReplacer("{key}", call.Key, "{value}", string(value), "{old}", string(old), "{ttl}", ttl,
		"{result}", string(e.Value), "{version}", fmt.Sprint(e.Stamp.Version), "{revision}", fmt.Sprint(e.Stamp.Revision))

	arrow, text := "<-", fill.Replace(exchange.Answer)
	switch {
	case e.Kind == history.Invoke:
		arrow, text = "->", fill.Replace(secret.Redact(exchange.Request))
	case e.Kind == history.Fail:
		text = fmt.Sprintf("failed without effect: %s %s", e.Err, string(e.Value))
	case e.Kind == history.Info:
		text = "no definite answer, so it may have had an effect: " + e.Err
	case string(e.Value) == "null" && exchange.Absent != "":
		text = fill.Replace(exchange.Absent)
	}
	return fmt.Sprintf("%.6fs client %d %s %s: %s", e.At.Seconds(), e.Process, arrow, e.Node, text)
}

// Command returns a member's launch for a shell, with one argument to a line, and without the paths of this machine.
func (i issue) Command(l history.Launch) string {
	runDir := regexp.MustCompile(`[^\s=,]*` + regexp.QuoteMeta(filepath.Base(i.Dir)) + "/")
	var words []string
	for _, variable := range l.Env {
		name, value, _ := strings.Cut(variable, "=")
		words = append(words, name+"="+foreign.Quote(runDir.ReplaceAllString(value, "")))
	}
	for n, word := range l.Command {
		if n == 0 {
			word = filepath.Base(word)
		}
		words = append(words, foreign.Quote(runDir.ReplaceAllString(word, "")))
	}
	return strings.Join(words, " \\\n  ")
}

// UsedFailpoints reports whether a fault of the run has caught a goroutine at a failpoint.
func (i issue) UsedFailpoints() bool {
	return slices.ContainsFunc(i.Faults, func(f history.Fault) bool {
		return bytes.Contains(f.Evidence, []byte(`"held_at`)) || bytes.Contains(f.Evidence, []byte(`"stood_at`))
	})
}

// involved returns the members whose logs are quoted: those of the finding, those in which a fault held a goroutine,
// and the winner and the previous leader of each election in the story. An empty result stands for all members.
func (i issue) involved() []string {
	if len(i.Finding.Nodes) == 0 {
		return nil
	}
	nodes := slices.Clone(i.Finding.Nodes)
	for _, f := range i.Faults {
		nodes = append(nodes, f.Impact.Frozen...)
	}
	for n, claim := range i.Claims {
		if slices.ContainsFunc(i.Story.Facts, func(f story.Fact) bool { return f.Index == claim.Index }) {
			nodes = append(nodes, claim.Node, i.Claims[max(n-1, 0)].Node)
		}
	}
	return nodes
}

var number = regexp.MustCompile(`\b\d+`)

// withoutRepeats keeps the first of consecutive log lines that begin alike, apart from their numbers.
func withoutRepeats(lines []string) (kept []string) {
	const compared = 160
	beginning := func(line string) string { return foreign.Clip(number.ReplaceAllString(line, ""), compared) }
	for len(lines) > 0 {
		n := 1
		for n < len(lines) && beginning(lines[n]) == beginning(lines[0]) {
			n++
		}
		kept = append(kept, lines[0])
		if n > 1 {
			kept = append(kept, fmt.Sprintf("  [and %d more like it]", n-1))
		}
		lines = lines[n:]
	}
	return kept
}
