package page

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/story"
	"github.com/sunder-dev/sunder/reports/view"
)

// logLine is a line of a node's log, with its time relative to the start of the run.
type logLine struct {
	At   time.Duration
	Node string
	Text string
}

const (
	maxLogLines = 500    // per report
	maxLogText  = 600    // characters per line
	maxLate     = 10_000 // consecutive lines past the window, after which reading stops
)

// namedTime matches the timestamp field of a JSON log line, which may contain other times too.
var namedTime = regexp.MustCompile(`"(?:@timestamp|ts|time)":\s*"(` + history.Timestamp.String() + `)"`)

// StoryLogs returns the lines that a page selects from the logs in a run's directory for the facts of a story, each
// after its time and its node. Unless nodes is empty, it returns only their lines. The lines are not escaped.
func StoryLogs(dir string, h *history.History, s *story.Story, nodes []string) (lines []string) {
	p := Page{aliases: aliasesOf(h.Notes())}
	p.Test, p.Known = h.Test()
	steps := p.stepsOf(h, s.Facts)
	p.stepLogs(steps, dir)
	for _, step := range steps {
		for _, l := range step.Logs {
			if len(nodes) == 0 || slices.Contains(nodes, l.Node) {
				lines = append(lines, fmt.Sprintf("%s %s: %s", view.At(l.At), l.Node, l.Text))
			}
		}
	}
	return lines
}

// aliasesOf returns a replacer of node IDs with node names.
func aliasesOf(notes *history.Notes) *strings.Replacer {
	var names []string
	for _, a := range notes.Aliases {
		if len(a.What.Alias) > 3 { // shorter IDs would match unrelated text
			names = append(names, a.What.Alias, a.Node)
		}
	}
	return strings.NewReplacer(names...)
}

// nodeLogs returns the log lines of a period, with node IDs replaced by node names.
func (p *Page) nodeLogs(dir string, from, to time.Duration) (lines []logLine, left int) {
	lines, left = nodeLogs(dir, p.Test, from, to)
	for i := range lines {
		lines[i].Text = p.aliases.Replace(lines[i].Text)
	}
	return lines, left
}

// nodeLogs returns the log lines of a period, sorted by time. A line without a timestamp gets that of the previous
// line. If there are too many lines, the middle ones are dropped.
func nodeLogs(dir string, test history.Test, from, to time.Duration) (lines []logLine, left int) {
	logs := filepath.Join(dir, history.LogDir)
	files, _ := os.ReadDir(logs) // there may be none
	for _, f := range files {
		node, ok := strings.CutSuffix(f.Name(), ".log")
		if !ok || !f.Type().IsRegular() {
			continue
		}
		more, skipped, err := windowOf(filepath.Join(logs, f.Name()), node, test, from, to)
		if err != nil {
			more = append(more, logLine{from, node, "(the log could not be read: " + err.Error() + ")"})
		}
		lines, left = append(lines, more...), left+skipped
	}
	slices.SortStableFunc(lines, func(a, b logLine) int { return cmp.Compare(a.At, b.At) })
	if more := len(lines) - maxLogLines; more > 0 {
		lines = slices.Delete(lines, maxLogLines/2, maxLogLines/2+more)
		left += more
	}
	return lines, left
}

// maxAnswers limits the statuses that are shown among the log lines.
const maxAnswers = 200

// answers returns the changes of node status within a period, formatted as log lines.
func answers(h *history.History, from, to time.Duration) (lines []logLine) {
	type observed struct {
		role, leader string
		term         uint64
	}
	last := make(map[string]observed)
	for _, e := range h.Notes().Statuses {
		s := e.What
		now := observed{s.Role, s.Leader, s.Term}
		news := last[e.Node] != now
		last[e.Node] = now
		if !news || e.At < from || e.At > to || len(lines) == maxAnswers {
			continue
		}
		text := "status: " + cmp.Or(s.Role, "not a leader")
		if s.Term > 0 {
			text += fmt.Sprintf(", term %d", s.Term)
		}
		if s.Leader != "" {
			text += ", leader " + s.Leader
		}
		lines = append(
			lines,
			logLine{e.At, e.Node, view.Clip(text+fmt.Sprintf(", committed %d, applied %d", s.Commit, s.Applied), maxLogText)},
		)
	}
	return lines
}

// windowOf reads the first and last lines that one log has for a period.
func windowOf(path, node string, test history.Test, from, to time.Duration) (lines []logLine, skipped int, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	r := bufio.NewReaderSize(f, 64<<10)
	at, late := time.Duration(-1), 0
	for late < maxLate && err == nil {
		var text []byte
		text, err = r.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) {
			// Skip the rest of an overlong line.
			text = bytes.Clone(text[:maxLogText*4])
			for errors.Is(err, bufio.ErrBufferFull) {
				_, err = r.ReadSlice('\n')
			}
		}
		if t, ok := timeOf(text[:min(len(text), 2000)]); ok {
			at = test.Real(t.Sub(test.Started))
		}
		if at > to {
			late++ // one late line may be out of order, or quote another time
			continue
		}
		late = 0
		if at < from || len(bytes.TrimSpace(text)) == 0 {
			continue
		}
		if len(lines) == maxLogLines {
			lines = slices.Delete(lines, maxLogLines/2, maxLogLines/2+1)
			skipped++
		}
		message := strings.ToValidUTF8(timeless(bytes.TrimRight(text, "\r\n")), "\ufffd")
		lines = append(lines, logLine{at, node, view.Clip(message, maxLogText)})
	}
	return lines, skipped, nil // a read error is the end of the file, which may still be growing
}

// timeless removes the timestamp from a line. The page shows the time since the start of the run instead.
func timeless(line []byte) string {
	if i := namedTime.FindIndex(line); i != nil {
		before := line[:i[0]]
		after, hasComma := bytes.CutPrefix(line[i[1]:], []byte(","))
		if !hasComma && bytes.HasPrefix(after, []byte("}")) { // it was the last field
			before = bytes.TrimRight(before, ", ")
		}
		return string(before) + string(after)
	}
	if i := history.Timestamp.FindIndex(line); i != nil && i[0] == 0 {
		return string(bytes.TrimLeft(line[i[1]:], " "))
	}
	return string(line)
}

// timeOf parses the timestamp of a log line.
func timeOf(text []byte) (time.Time, bool) {
	stamp := history.Timestamp.Find(text)
	if m := namedTime.FindSubmatch(text); m != nil {
		stamp = m[1]
	}
	words := strings.Replace(strings.Replace(string(stamp), " ", "T", 1), ",", ".", 1)
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05.999999999Z0700"} {
		if t, err := time.Parse(layout, words); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}
