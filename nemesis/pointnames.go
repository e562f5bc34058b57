package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/failpoint"
)

// newNames returns the names of generated failpoints by their numbered names.
func newNames(points []failpoint.Point) map[string]string {
	names := map[string]string{}
	for _, p := range points {
		if p.Numbered != "" {
			names[p.Numbered] = p.Name
		}
	}
	return names
}

// renamed replaces the numbered names among some names, so that histories have only those that follow a statement.
func renamed(points []failpoint.Point, names ...string) (all []string) {
	byNumber := newNames(points)
	for _, name := range names {
		all = append(all, cmp.Or(byNumber[name], name))
	}
	return all
}

var errNoStatement = errors.New("the server has no failpoint at that statement")

// requireStatements fails if a name is that of a statement which the server lacks. An action that went to another
// failpoint instead would make a live bug look fixed.
func requireStatements(points []failpoint.Point, names ...string) error {
	for _, name := range names {
		function, _, ofStatement := strings.Cut(name, "~")
		var others []string
		for _, p := range points {
			if strings.HasPrefix(p.Name, function+"~") {
				others = append(others, p.Name)
			}
		}
		if ofStatement && !slices.Contains(others, name) {
			return fmt.Errorf("%q: %w; its function has %s", name, errNoStatement, cmp.Or(strings.Join(others, ", "), "none"))
		}
	}
	return nil
}
