package foreign

import (
	"encoding/json"
	"regexp"
	"strings"
)

// These match a field of a JSON log line. A decoder would not do, because the line may be clipped.
var (
	messageField = regexp.MustCompile(`"(?:msg|message|@message)": ?"((?:[^"\\]|\\.)*)`)
	errorField   = regexp.MustCompile(`"(?:error|err)": ?"((?:[^"\\]|\\.)*)`)
)

// LogMessage returns the message and the error of a JSON log line, as "message: error". It returns any other line as
// it is. The result may have unprintable characters.
func LogMessage(line string) string {
	if !strings.HasPrefix(line, "{") {
		return line
	}

	var parts []string
	for _, field := range []*regexp.Regexp{messageField, errorField} {
		m := field.FindStringSubmatch(line)
		if m == nil || m[1] == "" {
			continue
		}
		var text string
		if err := json.Unmarshal([]byte(`"`+m[1]+`"`), &text); err != nil {
			text = m[1] // clipped within an escape
		}
		parts = append(parts, text)
	}
	if parts == nil {
		return line
	}
	return strings.Join(parts, ": ")
}

// ClipLogLine is like [Clip], but keeps the end of an error, which has its cause. A plain line loses its middle. If the
// error of a JSON line would be cut, that line first loses all fields besides the message and the error.
func ClipLogLine(line string, n int) string {
	if !strings.HasPrefix(line, "{") {
		return clipMiddle(line, n)
	}
	clipped := Clip(line, n)
	message := messageField.FindString(line)
	failure := errorField.FindString(line)
	if message == "" || failure == "" || LogMessage(clipped) == LogMessage(line) {
		return clipped
	}
	return clipMiddle("{"+message+`",`+failure+`"}`, n)
}

// clipMiddle shortens s to at most n characters, of which the last fifth are its end.
func clipMiddle(s string, n int) string {
	if len(s) <= n {
		return s
	}
	runes := []rune(s)
	if len(runes) <= n {
		return s
	}
	return Clip(s, n-n/5) + string(runes[len(runes)-n/5:])
}
