package described

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"text/template"
)

// Member is the data for the templates of a member's arguments, environment and files.
type Member struct {
	Node    string // n1, n2 and so on
	Number  int    // 1, 2 and so on
	Index   int    // 0, 1 and so on
	DataDir string // survives restarts
	Dir     string // the directory of the description
	Members []Peer // all members, at the addresses that this one uses for them; it listens on its own
	Others  []Peer // all but this one
	Self    Peer   // its own entry
	Seed    uint64
}

// A Peer is a member with the addresses at which another member reaches it.
type Peer struct {
	Node   string
	Number int
	Index  int
	addr   map[string]string
}

// Addrs returns the comma-separated addresses of all members for the named port.
func (m Member) Addrs(port string) (string, error) {
	var all []string
	for _, p := range m.Members {
		addr, err := p.Addr(port)
		if err != nil {
			return "", err
		}
		all = append(all, addr)
	}
	return strings.Join(all, ","), nil
}

// Addr returns the address of one of the ports, as host:port.
func (p Peer) Addr(port string) (string, error) {
	addr, ok := p.addr[port]
	if !ok {
		return "", fmt.Errorf("there is no port %q; ports are %s", port, strings.Join(slices.Sorted(maps.Keys(p.addr)), ", "))
	}
	return addr, nil
}

// Call is the data for the templates of requests. In a path, its fields are URL-escaped.
type Call struct{ Key, Value, Old string }

// nextArgument separates the arguments that one template produces. A real argument cannot contain NUL.
const nextArgument = "\x00"

// functions are available to templates in addition to Go's built-in ones.
var functions = template.FuncMap{
	"next": func() string { return nextArgument },
	"json": func(text string) (string, error) {
		quoted, err := json.Marshal(text)
		return string(quoted), err
	},
}

func fill[D Member | Call | Door](text string, data D) (string, error) {
	t, err := template.New("").Funcs(functions).Parse(text)
	if err != nil {
		return "", wrongTemplate(err, data)
	}
	var filled strings.Builder
	if err := t.Execute(&filled, data); err != nil {
		return "", wrongTemplate(err, data)
	}
	return filled.String(), nil
}

var unknownField = regexp.MustCompile(`can't evaluate field (\w+) in type described\.(\w+)`)

// wrongTemplate rewrites a template error for readers who do not know Go.
func wrongTemplate(err error, data any) error {
	text := strings.TrimPrefix(err.Error(), "template: ")
	if strings.HasSuffix(text, "unexpected EOF") {
		return errors.New("it ends within {{range}}, {{if}} or {{with}}: an {{end}} is missing")
	}
	found := unknownField.FindStringSubmatch(text)
	if found == nil {
		return errors.New(text)
	}
	kind := reflect.TypeOf(data)
	if found[2] == "Peer" {
		kind = reflect.TypeFor[Peer]()
	}
	var names []string
	for f := range kind.Fields() {
		if f.IsExported() {
			names = append(names, "."+f.Name)
		}
	}
	for m := range kind.Methods() {
		names = append(names, "."+m.Name)
	}
	slices.Sort(names)
	return fmt.Errorf("unknown field .%s; choose from %s", found[1], strings.Join(names, ", "))
}
