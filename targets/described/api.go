package described

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/secret"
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
		exchange := history.Exchange{Request: secret.Mask(text), Answer: "success"}
		if f == "read" {
			exchange.Answer = "success, " + cmp.Or(r.Value, "body") + " = {result}"
			exchange.Absent = "no such key"
		}
		calls["register/"+f] = exchange
	}
	return history.API{Calls: calls}
}

// findSecrets registers the secrets in the file's settings and requests. The harness finds those of the command line.
func (d *Description) findSecrets() {
	settings := []map[string]string{d.Flags, d.Headers}
	requests := slices.Collect(maps.Values(d.requests()))
	for _, r := range append(requests, d.Transfer, d.Snapshot, d.Add, d.Remove) {
		if r != nil {
			secret.Find(r.Path + "\n" + r.Body)
			settings = append(settings, r.Headers)
		}
	}
	if d.Status != nil {
		secret.Find(d.Status.Path)
	}
	secret.Find(d.Ready)

	for _, pairs := range settings {
		for name, value := range pairs {
			secret.FindInArguments([]string{name + "=" + value})
		}
	}
}
