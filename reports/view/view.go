// Package view has the style sheet and the formatting helpers that all pages share.
package view

import (
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"io/fs"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

//go:embed *.tmpl
var style embed.FS

// Parse returns the template of a page, with the shared functions and style sheet.
func Parse(name string, files fs.FS) *template.Template {
	return template.Must(
		template.Must(template.New(name).Funcs(functions).ParseFS(style, "*.tmpl")).ParseFS(files, "templates/*.tmpl"),
	)
}

// Script returns an embedded script, and its hash for the page's Content Security Policy.
func Script(files embed.FS, path string) (script template.JS, hash template.HTMLAttr) {
	text, err := files.ReadFile(path)
	if err != nil {
		panic(err) // it is embedded
	}
	sum := sha256.Sum256(text)
	return template.JS(text), template.HTMLAttr("sha256-" + base64.StdEncoding.EncodeToString(sum[:]))
}

var functions = template.FuncMap{
	"at":       At,
	"violated": Violated,
	"upper":    func(v checking.Verdict) string { return strings.ToUpper(v.String()) },
	"took":     func(d time.Duration) string { return fmt.Sprintf("%.2f s", d.Seconds()) },
	"ms":       func(d time.Duration) string { return fmt.Sprintf("%.1f ms", float64(d)/float64(time.Millisecond)) },
	"mark": func(s reports.Status) string {
		return map[reports.Status]string{
			reports.Passed: "✓", reports.Failed: "✗", reports.Broken: "!", reports.Unknown: "?", reports.NotRun: "–",
		}[s]
	},
	"capital":  Capital,
	"states":   states,
	"rows":     rows,
	"settings": Settings,
	"troubles": troubles,
	"totals":   totalsOf,
	"window":   Window,
	"count":    prose.Count,
	"class":    func(s reports.Status) string { return strings.ReplaceAll(string(s), " ", "-") },
}

// Window formats a period as a URL fragment, or returns "" for an empty period.
func Window(from, to time.Duration) string {
	if to == 0 || from == history.Never {
		return ""
	}
	if to == history.Never {
		to = from + time.Second
	}
	return fmt.Sprintf("%.3f-%.3f", max(from, 0).Seconds(), to.Seconds())
}

// At formats a time of the run in seconds.
func At(t time.Duration) string {
	if t == history.Never {
		return "the end"
	}
	return prose.Seconds(t)
}

// Clip shortens a text to n runes.
func Clip(s string, n int) string { return foreign.Clip(s, n) }

// Capital capitalizes the first letter.
func Capital(s string) string { return prose.Capital(s) }
