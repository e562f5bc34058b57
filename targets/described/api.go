package described

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

// callField matches the templates that only insert a field of a [Call].
var callField = regexp.MustCompile(`\{\{ *\.(Key|Value|Old) *\}\}`)

// API implements [target.APIReporter] with the file's HTTP requests. It leaves out their headers, and executes no
// template, because either may have a secret.
func (t *Target) API() history.API {
	calls := map[string]history.Exchange{}
	for f, r := range t.description.requests() {
		if r.Method == "" { // a program for Maelstrom
			continue
		}
		text := r.Method + " " + r.Path
		if r.Body != "" {
			text += ", body " + strings.TrimSpace(r.Body)
		}
		text = callField.ReplaceAllStringFunc(text, func(field string) string {
			return "{" + strings.ToLower(strings.Trim(field, "{ .}")) + "}"
		})
		exchange := history.Exchange{Request: text, Answer: "success"}
		if f == "read" {
			exchange.Answer = "success, " + cmp.Or(r.Value, "body") + " = {result}"
			exchange.Absent = "no such key"
		}
		calls["register/"+f] = exchange
	}
	return history.API{Calls: calls}
}
