package memory

import (
	"errors"
	"fmt"
	"html"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"regexp"

	"github.com/sunder-dev/sunder/reports"
)

// link matches the start of a link to another file. Pages escape all foreign text, so only their own links match.
var link = regexp.MustCompile(`<a ([^<>]*?)href="([^"#:]+)(#[^"]*)?"`)

// repairLinks rewrites the pages among the files of a directory, because the memory keeps only some of the files that
// they link to. A link to an index that is not there leads to the memory's page, and any other dead link becomes text.
func (m *Memory) repairLinks(dir string, files []string) (err error) {
	for _, name := range files {
		if filepath.Ext(name) != ".html" || !m.has(dir, name) {
			continue
		}
		path := filepath.Join(m.path, dir, name)
		page, readErr := os.ReadFile(path)
		repaired := link.ReplaceAllStringFunc(string(page), func(start string) string {
			return m.repairLink(filepath.Dir(filepath.Join(dir, name)), start)
		})
		if err = errors.Join(err, readErr); repaired != string(page) {
			err = errors.Join(err, m.sys.Replace(path, func(w io.Writer) error {
				_, err := io.WriteString(w, repaired)
				return err
			}))
		}
	}
	return err
}

// repairLink returns the start of a link on a page in a directory.
func (m *Memory) repairLink(dir, start string) string {
	parts := link.FindStringSubmatch(start)
	attributes := parts[1]
	target, _ := url.PathUnescape(html.UnescapeString(parts[2])) // a malformed one leads nowhere
	switch inside := filepath.IsLocal(filepath.Join(dir, target)); {
	case target != "" && inside && m.has(dir, target):
		return start
	case filepath.Base(target) == reports.IndexFile:
		return fmt.Sprintf(`<a %shref="%s"`, attributes, filepath.Join(relative(dir, "."), reports.IndexFile))
	}
	return `<a ` + attributes + `title="The memory does not keep this file."`
}
