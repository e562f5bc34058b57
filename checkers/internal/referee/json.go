package referee

import (
	"bytes"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// SameJSON reports whether two JSON texts are the same value, ignoring spaces, escapes, the order of fields and number
// formats. An empty text is null. Invalid JSON equals only itself.
func SameJSON(a, b json.RawMessage) bool {
	switch {
	case bytes.Equal(a, b), isNull(a) && isNull(b):
		return true
	case (isNumeral(a) || isNull(a)) && (isNumeral(b) || isNull(b)):
		return false
	}
	x, okX := decodeJSON(a)
	y, okY := decodeJSON(b)
	return okX && okY && sameValue(x, y)
}

func isNull(text json.RawMessage) bool { return len(text) == 0 || string(text) == "null" }

// isNumeral reports whether a text is a natural number in plain digits, without leading zeros.
func isNumeral(text json.RawMessage) bool {
	for _, c := range text {
		if c < '0' || c > '9' {
			return false
		}
	}
	return len(text) > 0 && (text[0] != '0' || len(text) == 1)
}

func decodeJSON(text json.RawMessage) (v any, ok bool) {
	if len(text) == 0 {
		return nil, true
	}
	d := json.NewDecoder(strings.NewReader(keepHalves(string(text))))
	d.UseNumber()
	return v, d.Decode(&v) == nil
}

// escapes matches a surrogate pair, an unpaired surrogate, or any other escape.
var escapes = regexp.MustCompile(
	`\\u[dD][89abAB][0-9a-fA-F]{2}\\u[dD][c-fC-F][0-9a-fA-F]{2}|\\u[dD][89a-fA-F][0-9a-fA-F]{2}|\\.`)

// keepHalves keeps unpaired surrogates distinct, which encoding/json would all decode as U+FFFD.
func keepHalves(text string) string {
	if !strings.Contains(text, `\u`) {
		return text
	}
	return escapes.ReplaceAllStringFunc(text, func(escape string) string {
		if len(escape) == 6 {
			return `\u0000half ` + strings.ToLower(escape[2:])
		}
		return escape
	})
}

func sameValue(x, y any) bool {
	switch x := x.(type) {
	case json.Number:
		y, ok := y.(json.Number)
		return ok && decimalOf(string(x)) == decimalOf(string(y))
	case []any:
		y, ok := y.([]any)
		return ok && slices.EqualFunc(x, y, sameValue)
	case map[string]any:
		y, ok := y.(map[string]any)
		return ok && maps.EqualFunc(x, y, sameValue)
	default: // nil, bool, string
		return x == y
	}
}

// decimal is a number as significant digits times a power of ten.
type decimal struct {
	negative bool
	digits   string
	power    int64
	text     string // set if the exponent cannot be parsed; such a number equals only itself
}

func decimalOf(text string) (d decimal) {
	rest, negative := strings.CutPrefix(text, "-")
	mantissa, exponent, _ := strings.Cut(strings.ToLower(rest), "e")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	d.power = -int64(len(fraction))
	d.digits = strings.TrimLeft(whole+fraction, "0")
	if d.digits == "" {
		return decimal{}
	}
	if exponent != "" {
		n, err := strconv.ParseInt(exponent, 10, 32)
		if err != nil {
			return decimal{text: text}
		}
		d.power += n
	}
	short := strings.TrimRight(d.digits, "0")
	d.power += int64(len(d.digits) - len(short))
	d.digits, d.negative = short, negative
	return d
}
