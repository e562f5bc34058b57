package described

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"text/template"
)

// Member is the data for the templates that start a node. Besides the functions of Go's text/template, there are four
// more: `{{json .DataDir}}` writes a JSON string, `{{next}}` begins a new argument, `{{flag "NAME"}}` reads a target
// flag, and `{{programDir "PROGRAM"}}` finds the directory of a program.
type Member struct {
	Node    string // the node's name: "n1", "n2" and so on
	Number  int    // its position, from 1
	Index   int    // its position, from 0
	DataDir string // its data directory, which survives restarts
	Dir     string // the directory of the target file
	Members []Peer // all members including this one, at the addresses that this one must use for them
	Others  []Peer // all members but this one
	Self    Peer   // this member, with the addresses on which it must listen
	Seed    uint64 // a seed for the node's random numbers
	First   bool   // true for the first member at every start, until it is replaced
	// FirstMember is the first member, which others may join. For its own replacement, it is the second.
	FirstMember Peer
	// FirstStart is false once the member is restarted. A replacement has a first start too.
	FirstStart bool
	// Joins is true at every start of a member that has replaced another one, and so must not found a cluster.
	Joins bool

	roles map[string]Peers
}

// Peers are the nodes of one role.
type Peers []Peer

// Role returns the nodes of a role, as in `{{(.Role "etcd").Addrs "client"}}`. The members have the role "members".
func (m Member) Role(name string) (Peers, error) {
	nodes, ok := m.roles[name]
	if !ok {
		return nil, fmt.Errorf("there is no role %q; roles are %s", name, listKeys(m.roles))
	}
	return nodes, nil
}

func listKeys[V any](m map[string]V) string { return strings.Join(slices.Sorted(maps.Keys(m)), ", ") }

// A Peer is a member with the addresses at which another member reaches it.
type Peer struct {
	Node   string // its name
	Number int    // its position, from 1
	Index  int    // its position, from 0
	Host   string // its address without a port
	// Incarnation is how often it has been replaced, for a system that never uses an ID twice.
	Incarnation int
	addr        map[string]string
}

// Addrs returns the comma-separated addresses of all members for the named port.
func (m Member) Addrs(port string) (string, error) { return Peers(m.Members).Addrs(port) }

// Addrs returns the comma-separated addresses of the nodes for the named port.
func (nodes Peers) Addrs(port string) (string, error) {
	var all []string
	for _, p := range nodes {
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
		return "", fmt.Errorf("there is no port %q; ports are %s", port, listKeys(p.addr))
	}
	return addr, nil
}

// Port returns the number of one of the ports.
func (p Peer) Port(name string) (string, error) { return portOf(p.Addr(name)) }

func portOf(addr string, err error) (string, error) {
	if err != nil {
		return "", err
	}
	_, port, err := net.SplitHostPort(addr)
	return port, err
}

// hostOf returns the host of an address that a fleet has assigned.
func hostOf(addr string) string {
	host, _, _ := net.SplitHostPort(addr)
	return host
}

// Call is the data for the templates of requests. In a path, its fields are URL-escaped.
type Call struct {
	Key   string // the key to read or write
	Value string // the value to write: an integer that is not sent twice for a key
	Old   string // the value that a compare-and-set expects
	// Client and Sequence are for systems that detect duplicates. Client identifies a connection, and Sequence numbers
	// its requests from 1.
	Client, Sequence int
}

// nextArgument separates the arguments that one template produces. A real argument cannot contain NUL.
const nextArgument = "\x00"

// functions are available to templates in addition to Go's built-in ones.
var functions = template.FuncMap{
	"next": func() string { return nextArgument },
	"json": func(value any) (string, error) {
		quoted, err := json.Marshal(value)
		return string(quoted), err
	},
}

// flag returns the value of a flag that the file declares.
func (d *Description) flag(name string) (string, error) {
	value, ok := d.Flags[name]
	if !ok {
		return "", fmt.Errorf("the field flags does not declare %q", name)
	}
	return value, nil
}

// fill executes a template.
func (d *Description) fill(text string, data any) (string, error) {
	if !strings.Contains(text, "{{") {
		return text, nil
	}
	own := template.FuncMap{"flag": d.flag, "programDir": d.programDir}
	t, err := template.New("").Funcs(functions).Funcs(own).Parse(text)
	if err != nil {
		return "", wrongTemplate(err, data)
	}
	var filled strings.Builder
	if err := t.Execute(&filled, data); err != nil {
		return "", wrongTemplate(err, data)
	}
	return filled.String(), nil
}

// fillArguments executes the templates of a command line. If one fails, it returns its index.
func (d *Description) fillArguments(texts []string, data any) (args []string, failed int, err error) {
	for i, text := range texts {
		filled, err := d.fill(text, data)
		if err != nil {
			return nil, i, err
		}
		for part := range strings.SplitSeq(filled, nextArgument) {
			if part != "" || !strings.Contains(text, "next") {
				args = append(args, part)
			}
		}
	}
	return args, 0, nil
}

var unknownField = regexp.MustCompile(`can't evaluate field (\w+) in type described\.(\w+)`)

// wrongTemplate rewrites a template error for readers who do not know Go.
func wrongTemplate(err error, data any) error {
	if missing, ok := errors.AsType[missingProgram](err); ok {
		return missing.error
	}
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
	if _, ofPeer := reflect.TypeFor[Peer]().FieldByName(found[1]); ofPeer && kind == reflect.TypeFor[Member]() {
		return fmt.Errorf("unknown field .%s; write .Self.%[1]s", found[1])
	}
	var names []string
	for _, f := range reflect.VisibleFields(kind) {
		if f.IsExported() && !f.Anonymous {
			names = append(names, "."+f.Name)
		}
	}
	for m := range kind.Methods() {
		names = append(names, "."+m.Name)
	}
	slices.Sort(names)
	return fmt.Errorf("unknown field .%s; choose from %s", found[1], strings.Join(names, ", "))
}
