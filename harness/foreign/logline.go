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

// ClipLogLine is like [Clip]. If that would cut the error of a JSON log line, it first drops all fields besides the
// message and the error.
func ClipLogLine(line string, n int) string {
	clipped := Clip(line, n)
	message := messageField.FindString(line)
	failure := errorField.FindString(line)
	if message == "" || failure == "" || LogMessage(clipped) == LogMessage(line) {
		return clipped
	}
	return Clip("{"+message+`",`+failure+`"}`, n)
}
