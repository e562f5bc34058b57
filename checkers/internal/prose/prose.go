// Package prose extends harness/prose for the sentences of results. It formats keys, operations and times that may be
// "never", and makes text from a target safe to print.
package prose

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
)

// MaxText limits the length of a value in a message, because a target may return anything.
const MaxText = 200

// Quote prepares a string from outside sunder for a sentence. It clips the string. If the string contains something
// that a terminal or a CI system might interpret, or if it is unclear where it ends, it is put in quotes and escaped.
func Quote(s string) string {
	s = foreign.Clip(s, MaxText)
	if s == "" || strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }) ||
		strings.Contains(s, "::") || strings.TrimSpace(s) != s {
		return strconv.QuoteToGraphic(s)
	}
	return s
}

// Printable prepares a sentence that contains text from a target.
func Printable(s string) string { return foreign.Printable(s, 4*MaxText) }

// Seconds formats a time with millisecond precision, or as "never".
func Seconds(t time.Duration) string {
	if t == history.Never {
		return "never"
	}
	return prose.Seconds(t)
}

var notInSlug = regexp.MustCompile(`[^a-z0-9]+`)

// Slug returns the words of a text in lower case, joined by hyphens.
func Slug(text string) string {
	return strings.Trim(notInSlug.ReplaceAllString(strings.ToLower(text), "-"), "-")
}

// Key formats a key for a sentence. The name may be empty, or untrusted.
func Key(key string) string {
	if key == "" {
		return "the key without a name"
	}
	return "key " + Quote(key)
}

// Count returns a number and a noun: "1 key", "2 keys".
func Count(n int, thing string) string { return prose.Count(n, thing) }

// Times returns "once", "2 times", and so on.
func Times(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

// List joins names for a sentence: "n1, n2 and n3".
func List(names []string) string { return prose.List(names) }

// MaxValue bounds a value in a sentence that has several.
const MaxValue = 40

// Operation says what an operation did: "write 3", "read -> 4", "cas 3 -> 4".
func Operation(o history.Op) string {
	text := func(v json.RawMessage) string {
		if len(v) == 0 {
			return "null"
		}
		return string(v)
	}
	switch o.Call.F {
	case "read":
		return "read -> " + text(o.Return.Value)
	case "cas":
		old, value, _ := history.Pair(o.Call.Value)
		switch {
		case o.Return.Kind != history.Fail:
			return "cas " + text(old) + " -> " + text(value)
		case len(o.Return.Value) > 0:
			return "cas " + text(old) + " found " + text(o.Return.Value)
		default:
			return "cas " + text(old) + " -> " + text(value) + " found another value"
		}
	case "delete":
		return "delete"
	default:
		return o.Call.F + " " + text(o.Call.Value)
	}
}

// IfSet formats a value, or returns "" for the zero value.
func IfSet[T comparable](format string, value T) string {
	var zero T
	if value == zero {
		return ""
	}
	return fmt.Sprintf(format, value)
}

// LogLine quotes a log line: of a line in JSON, only its message and its error.
func LogLine(line string) string { return Quote(foreign.LogMessage(line)) }
