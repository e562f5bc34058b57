package console

import (
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
)

// ciCommands escapes the markers that CI systems obey anywhere in a line. It uses JSON's escape, so a JSON string that
// contains a marker keeps its meaning.
var ciCommands = strings.NewReplacer("##[", `##\u005b`, "##vso[", `##vso\u005b`, "##teamcity[", `##teamcity\u005b`)

// EscapeLine makes text from a history or a target safe to print as one line. It escapes line breaks and everything
// else that a terminal or a CI system would obey.
func EscapeLine(text string) string {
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

// escape applies [EscapeLine] to each line of a text.
func escape(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = EscapeLine(line)
	}
	return strings.Join(lines, "\n")
}

// OneLine joins the lines of a text with spaces, and escapes the result.
func OneLine(text string) string {
	breaks := func(r rune) bool { return unicode.IsControl(r) || r == '\u2028' || r == '\u2029' }
	return EscapeLine(strings.Join(strings.FieldsFunc(text, breaks), " "))
}

// WriteJSON writes an indented JSON document that is safe to print in a CI job.
func WriteJSON(w io.Writer, document any) error {
	text, err := json.MarshalIndent(document, "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(w, ciCommands.Replace(string(text)))
	return err
}
