package page

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
)

// inWords formats a JSON object as names and values. A list of objects is replaced by its length. Other JSON is
// returned unchanged.
func inWords(data json.RawMessage) string {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	var object map[string]any
	if d.Decode(&object) != nil {
		return string(data)
	}
	return words(object)
}

// words formats a decoded JSON value; null and empty values give "".
func words(v any) string {
	switch v := v.(type) {
	case nil:
		return ""
	case bool:
		return map[bool]string{true: "yes", false: "no"}[v]
	case map[string]any:
		var parts []string
		for _, name := range sortedKeys(v) {
			text := words(v[name])
			if _, nested := v[name].(map[string]any); nested && text != "" {
				text = "(" + text + ")"
			}
			if text != "" {
				parts = append(parts, strings.ReplaceAll(name, "_", " ")+" "+text)
			}
		}
		return strings.Join(parts, ", ")
	case []any:
		var parts []string
		for _, e := range v {
			if _, ok := e.(map[string]any); ok {
				return fmt.Sprint(len(v))
			}
			parts = append(parts, words(e))
		}
		return strings.Join(parts, " ")
	default:
		return fmt.Sprint(v)
	}
}
