package cli

import (
	"strconv"
	"strings"
	"unicode"
)

// ciCommands escapes the markers that CI systems obey anywhere in a line. The escape is JSON's, so a JSON string that
// contains one keeps its meaning.
var ciCommands = strings.NewReplacer("##[", `##\u005b`, "##vso[", `##vso\u005b`, "##teamcity[", `##teamcity\u005b`)

// inertLine makes text from a history or a target safe to print as one line: it escapes what a terminal or a CI system
// would obey, including line breaks.
func inertLine(text string) string {
	var b strings.Builder
	for _, r := range text {
		if unicode.IsGraphic(r) || r == '\t' {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	line := ciCommands.Replace(b.String())
	if strings.HasPrefix(strings.TrimSpace(line), "::") { // a workflow command of GitHub Actions
		line = strings.Replace(line, ":", `\u003a`, 1)
	}
	return line
}

// inert is inertLine for each line of a text.
func inert(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = inertLine(line)
	}
	return strings.Join(lines, "\n")
}
