package bugreport

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/prose"
)

// These limit the characters of a code span, and of a line in a fence.
const (
	maxSpan = 200
	maxLine = 3000
)

// code returns text as a code span.
func code(text string) string {
	return "`" + strings.ReplaceAll(foreign.Printable(text, maxSpan), "`", "'") + "`"
}

// fence returns lines in a code fence of about limit bytes at most. It says how many lines did not fit, and where a
// line has lost its middle.
func fence(limit int, lines []string) string {
	var b strings.Builder
	for i, line := range lines {
		if runes := []rune(line); len(runes) > maxLine {
			head, tail := string(runes[:maxLine/2]), string(runes[len(runes)-maxLine/2:])
			line = fmt.Sprintf("%s [%d characters cut] %s", head, len(runes)-maxLine, tail)
		}
		line = foreign.Printable(line, 2*maxLine)
		// A longer fence would not do, because GitHub counts only 255 backticks. An indented line cannot close one.
		if strings.HasPrefix(strings.TrimLeft(line, " "), "`") {
			line = "    " + line
		}
		if b.Len()+len(line) > limit {
			fmt.Fprintf(&b, "[%s cut]\n", prose.Count(len(lines)-i, "more line"))
			break
		}
		b.WriteString(line + "\n")
	}
	return "```text\n" + strings.Trim(b.String(), "\n") + "\n```"
}

// row matches as many words as fit on a line of an issue, or one longer word.
var row = regexp.MustCompile(`\S.{0,95}(?: |$)|\S+`)

// wrap breaks sentences into rows, because GitHub does not do that in a fence.
func wrap(sentences []string) (rows []string) {
	for _, sentence := range sentences {
		indent := ""
		for _, words := range row.FindAllString(sentence, -1) {
			rows = append(rows, indent+strings.TrimSpace(words))
			indent = "   "
		}
	}
	return rows
}

var (
	// secretValue matches a value after a name that suggests a secret, and userInfo the credentials in a URL.
	secretValue = regexp.MustCompile(`(?i)((?:secret|passw|private.key|api.?key|token|encrypt\b|authorization|cookie)` +
		`[\w.-]*\\?"?(?:=|: ?))(?:\\?"(?:[^"\\]|\\.)*"?|(?:bearer |basic )?[^\s,"]+)`)
	userInfo = regexp.MustCompile(`://[^/\s@]+@`)
)

// mask hides what looks like a secret in the text of a server or a user.
func mask(text string) string {
	return userInfo.ReplaceAllString(secretValue.ReplaceAllString(text, "${1}[secret]"), "://[secret]@")
}
