// Package described tests a system in any language from a YAML file, without Go code. It is meant for users.
//
// The file names the program of a member, says how to start it, and says how clients call it: over HTTP, through a
// driver program, or with Maelstrom's messages. [Read] loads the file and [New] turns it into a target.
package described

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// A Description is the content of a target file. It needs "program" or "build", and one way to call the members: the
// requests "read" and "write", a "driver", or "maelstrom".
type Description struct {
	// Name is the target's name in reports. The default is the file's name without its extension.
	Name string `yaml:"name"`
	// Program is the program of a member: a name on PATH, or a path with a slash, relative to the file. A "*" in a
	// path selects the highest version, or else the name on PATH. The program must stay in the foreground. Kills and
	// pauses also reach its descendants, and on Linux even daemons that keep the environment variable "SUNDER_NODE_MARK".
	Program string `yaml:"program"`
	// Build is a Go program that sunder builds. It replaces Program and Image.
	Build *Build `yaml:"build"`
	// Image is a container image that has the programs of all nodes and of Prepare. The nodes then run on the "docker"
	// fleet, and Program replaces the image's entry point. Inside, only "{{.DataDir}}" and "/tmp" are writable, and
	// "{{.Dir}}" is not visible. Drivers and Setup run outside.
	Image string `yaml:"image"`
	// Arguments are the program's arguments, as templates that can use [Member].
	Arguments []string `yaml:"arguments"`
	// Environment has further environment variables. Their values are templates, like Arguments.
	Environment map[string]string `yaml:"environment"`
	// Files maps paths in the member's data directory to templates. sunder writes these files before each start.
	Files map[string]string `yaml:"files"`
	// Workdir is a template for the working directory, relative to the file. By default it is sunder's, or the image's.
	Workdir string `yaml:"workdir"`
	// Root is false for a program that refuses to run as root; the default is true. A node that would see itself as
	// root then sees the user ID 65534. Outside a container it keeps its access to files, so this is no sandbox.
	Root *bool `yaml:"root"`
	// Nodes is the default of --nodes.
	Nodes int `yaml:"nodes"`
	// LaunchTimeout is the default of --launch-timeout, which must cover Roles, Prepare and Setup too.
	LaunchTimeout fault.Duration `yaml:"launch_timeout"`
	// RecoverTimeout is the default of --recover-timeout.
	RecoverTimeout fault.Duration `yaml:"recover_timeout"`
	// Dump says how a member that does not recover shows its stacks. By default, Go programs get SIGQUIT.
	Dump *Dump `yaml:"dump"`
	// Start is "together", the default, or "in-order": a member then starts once those before it are ready and, with a
	// status or a Claim, have a leader. If it exits during the launch without a crash, it gets five more tries.
	// Restarts have no order.
	Start string `yaml:"start"`
	// Prepare lists the commands that run at a member before it starts.
	Prepare []Preparation `yaml:"prepare"`
	// Setup lists the steps that run once, when all members are ready. Readiness must not depend on them.
	Setup []Step `yaml:"setup"`
	// Roles describes the nodes that are not members, by the name of their role. They need the "netns" or "docker"
	// fleet, and raise the defaults of --launch-timeout and --recover-timeout to one minute.
	Roles map[string]Role `yaml:"roles"`
	// Flags declares target flags with their defaults. "--target-flag NAME=VALUE" sets one, and any template can read
	// it with `{{flag "NAME"}}`. A target flag that is not declared becomes the argument "--NAME=VALUE" of each member.
	Flags map[string]string `yaml:"flags"`
	// Ports names the ports that a member listens on; the default is `[peer, client]`. Members use the first among
	// themselves, and clients call "client". Use `[client]` if one port serves both. The "local" fleet connects
	// members only on the first port, so a template that uses a peer's other ports needs "netns" or "docker".
	Ports []string `yaml:"ports"`
	// SameAddresses must be true if members tell each other their addresses. It rules out the "local" fleet, on which
	// each member sees its peers at different addresses.
	SameAddresses bool `yaml:"same_addresses"`
	// Ready is an HTTP path on the port "client" that returns status 200 once a member is ready. By default, a member
	// is ready once that port accepts connections.
	Ready string `yaml:"ready"`
	// ReadyLog is a regular expression for the line that a member logs once it serves, after every start.
	ReadyLog string `yaml:"ready_log"`
	// Volatile is true if members keep nothing on disk. Faults then do not kill them.
	Volatile bool `yaml:"volatile"`
	// Serves is "all", the default, "leader" if followers refuse calls or redirect them, or "by-key" if each member
	// serves only some keys.
	Serves string `yaml:"serves"`
	// Headers are headers for every HTTP request, including those of Ready and Status. Their values can read Flags.
	Headers map[string]string `yaml:"headers"`
	// Driver is a program that calls members. It is an alternative to Read, Write, CAS and Delete, unless it only
	// reports the status or sends the requests of an operator.
	Driver *Driver `yaml:"driver"`
	// Maelstrom is "lin-kv", "txn-list-append" or "txn-rw-register", for a program written for that workload. It
	// implies Volatile. See docs/your-system/target-files.md#maelstrom-programs.
	Maelstrom string `yaml:"maelstrom"`
	// Read is the request that returns the value of a key.
	Read Request `yaml:"read"`
	// Write is the request that sets a key.
	Write Request `yaml:"write"`
	// CAS is the compare-and-set request, which sets a key only if it has an expected value. It is optional.
	CAS *Request `yaml:"cas"`
	// Delete is the request that removes a key. It must also succeed if the key is missing. With it, the workload
	// "register" deletes keys, and some stay deleted until the final reads.
	Delete *Request `yaml:"delete"`
	// Transfer is the request that makes the leader hand over to the [Peer] of its templates. It needs a status. If the
	// request names that member, each member leads in turn at the end of a run.
	Transfer *Request `yaml:"transfer"`
	// Snapshot is the request that makes a member take a snapshot. The [Peer] of its templates is that member.
	Snapshot *Request `yaml:"snapshot"`
	// Add and Remove are the requests that make the [Peer] of their templates a voter, and remove it. They are sent to
	// one member after the other, and must succeed once the change is committed, even if an earlier request made it.
	// See docs/your-system/target-files.md#more-requests.
	Add    *Request `yaml:"add"`
	Remove *Request `yaml:"remove"`
	// Status says how to ask a member for the leader, so that faults can hit the leader.
	Status *Status `yaml:"status"`
	// Claim is a regular expression for the line that a member logs when it becomes leader, with one group for the
	// term. sunder then checks that no term has two leaders. Unlike a status, which is polled, the log misses no
	// election. With a status, a known Raft library implies it.
	Claim string `yaml:"claim"`
	// SingleLeader is true if two leaders at the same time are a violation, as in a system without terms. It needs a
	// status.
	SingleLeader bool `yaml:"single_leader"`
	// Raft names the members' consensus library and its wire format, so that sunder can check their messages.
	Raft *Raft `yaml:"raft"`
	// LogKept is the largest number of entries that a member keeps in its log. Faults then make a member fall further
	// behind, so that it needs a snapshot.
	LogKept uint64 `yaml:"log_kept"`
	// Functions lists parts of the names of functions, by the internal operation that they make up, such as
	// `{install-snapshot: ["(*store).restore"]}`. A search holds goroutines inside them. It needs Build, and adds to
	// what sunder knows of hashicorp/raft and etcd-io/raft. See docs/reference/searches.md#overlaps.
	Functions map[string][]string `yaml:"functions"`
	// Promise is the consistency model to check: "linearizable" (the default), "sequential", "eventual", or an
	// isolation level. See docs/your-system/target-files.md#promises.
	Promise string `yaml:"promise"`
	// Majority is true if any majority of the members must serve while the others are down or cut off. Runs then check
	// that, and probe the members for each kind of call. It is the default if the file has Raft with "all_vote".
	Majority *bool `yaml:"majority"`

	dir             string // the file's directory
	flagsSet        bool   // Flags has the values of a run, and not only the defaults
	claim, readyLog *regexp.Regexp
	required        target.RaftProtocol // stands for the Raft library that go.mod names
	checkout        *programs.Checkout  // the source from which the program of Build is made, once that is decided
	mistakes        chan error          // see [Target.Mistakes]
}

// Status is an HTTP endpoint at which a member reports the leader in JSON. It needs "path", and "leader" or "role".
// Positions in the response are written like the "value" of a [Request].
type Status struct {
	// Path is the path of a GET request to the port "client".
	Path string `yaml:"path"`
	// Role is the position of a value that is true, "leader" or "StateLeader", in any letter case, on the leader.
	// Without it, a member leads if it names itself as the leader.
	Role string `yaml:"role"`
	// Term is the position of the member's term, a number.
	Term string `yaml:"term"`
	// Leader is the position of the leader: null, a node name such as "n1", a member's "host:port" or URL, or a host
	// that only one member has. Any other ID, such as a number, needs Role, which then decides who leads.
	Leader string `yaml:"leader"`
	// Exact is true if the member reads Role and Term atomically. sunder then checks that no term has two leaders.
	// Add the checker monotonic only if the member also syncs a term before it reports it.
	Exact bool `yaml:"exact"`
}

// maxDrivers limits the clients of a default run with a driver, because each client is a process.
const maxDrivers = 12

func (d *Description) mostClients() int {
	if d.Driver.calls() {
		return maxDrivers
	}
	return 0
}

// Entry reads a description, whose roles may be these targets, and returns the target's name and catalogue entry.
func (b Builtins) Entry(path string) (name string, e target.Entry, err error) {
	d, err := Read(path)
	if err != nil {
		return "", e, err
	}
	e = target.Entry{
		About:     "described by " + path,
		Installed: d.Image == "", MostClients: d.mostClients(), Workloads: d.workloads(), Defaults: d.defaults(),
		New: func(*flag.FlagSet) func(target.Config) (target.Target, error) {
			return func(c target.Config) (target.Target, error) { return b.New(*d, c.Arguments("--")...) }
		},
	}
	if d.Image != "" {
		e.Image = func(string) string { return d.Image }
	}
	if d.Build != nil {
		e.Installed, e.Recipe = false, d.recipes()
	}
	if e.RoleRecipes, err = b.recipes(d); err != nil {
		return "", e, fmt.Errorf("%s: %w", path, err)
	}
	return d.Name, e, nil
}

// Read reads and validates a description.
func Read(path string) (*Description, error) {
	text, err := yamlfile.Read(path)
	if err != nil {
		return nil, err
	}
	return Parse(path, text)
}

// Parse validates the text of the description at path. Errors include the line and column.
func Parse(path string, text []byte) (*Description, error) {
	doc, err := yamlfile.Parse(path, text)
	if err != nil {
		return nil, err
	}
	d := &Description{}
	if err := cmp.Or(doc.TakeVersion(), doc.Decode(d)); errors.Is(err, yamlfile.ErrUnknownField) {
		return nil, fmt.Errorf("%w; a driver can make the calls for which there are no fields", err)
	} else if err != nil {
		return nil, err
	}
	file := filepath.Base(path)
	d.Name = cmp.Or(d.Name, strings.TrimSuffix(file, filepath.Ext(file)))
	if d.Ports == nil {
		d.Ports = []string{"peer", portClient}
	}
	dir, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	for _, check := range []func() (field string, err error){
		d.checkNames, func() (string, error) { return d.findPrograms(dir) }, d.checkCalls, d.checkStart, d.checkRoles,
		d.checkSetup, d.checkTemplates, d.bridge, d.checkRequests, d.checkStatus, d.checkExpressions,
		d.checkOperatorRequests, d.checkPromise, d.checkMajority, d.findLibrary, d.checkDefaults, d.checkDump,
		d.checkFunctions,
	} {
		if field, err := check(); err != nil {
			return nil, doc.Wrap(field, err)
		}
	}
	return d, nil
}

// subfield returns the path of a field inside parent, or of parent if field is empty.
func subfield(parent, field string) string { return strings.TrimSuffix(parent+"."+field, ".") }

var nameForm = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)

func (d *Description) checkNames() (field string, err error) {
	switch {
	case !nameForm.MatchString(d.Name):
		return "name", fmt.Errorf("invalid name %q: use letters, digits, dots and dashes", d.Name)
	case !slices.Contains(d.Ports, portClient):
		return "ports", fmt.Errorf("a port named %s is required for clients", portClient)
	case len(slices.Compact(slices.Sorted(slices.Values(d.Ports)))) < len(d.Ports):
		return "ports", errors.New("a name is listed twice")
	}
	for i, port := range d.Ports {
		if !nameForm.MatchString(port) {
			return fmt.Sprintf("ports[%d]", i), fmt.Errorf("invalid name %q: use letters, digits, dots and dashes", port)
		}
	}
	return "", nil
}

// findPrograms makes the programs' paths absolute, so that a run can be repeated from another directory.
func (d *Description) findPrograms(dir string) (field string, err error) {
	d.dir = dir
	switch field = "program"; {
	case d.Build != nil:
		field, err = d.checkBuild()
	case d.Program == "":
		err = errors.New("the program of a member is required")
	default:
		d.Program, err = d.nodeProgram(d.Program)
	}
	if err != nil || d.Driver == nil {
		return field, err
	}
	if d.Driver.Program == "" {
		return "driver.program", errors.New("the program of the driver is required")
	}
	d.Driver.Program, err = findProgram(dir, d.Driver.Program)
	return "driver.program", err
}

// nodeProgram finds a program that runs on a node. One in an image cannot be looked up here.
func (d *Description) nodeProgram(name string) (path string, err error) {
	if d.Image != "" {
		return name, nil
	}
	return findProgram(d.dir, name)
}

// maxMembers exceeds any real cluster, so that a template that indexes the members passes validation.
const maxMembers = 100

// checkTemplates executes all templates with placeholder data.
func (d *Description) checkTemplates() (field string, err error) {
	if field, err = d.fillMember(maxMembers); err != nil {
		return field, err
	}
	for _, name := range slices.Sorted(maps.Keys(d.Headers)) {
		if err := d.checkHeader(name, d.Headers[name], struct{}{}); err != nil {
			return "headers." + name, err
		}
	}
	requests := d.requests()
	for _, name := range slices.Sorted(maps.Keys(requests)) {
		if field, err := d.fillRequest(requests[name], Call{Key: "k", Value: "1", Old: "2"}); err != nil {
			return name + "." + field, err
		}
	}
	requests = d.operatorRequests()
	for _, name := range slices.Sorted(maps.Keys(requests)) {
		if field, err := d.fillRequest(requests[name], d.samplePeer(0, "127.0.0.1")); err != nil {
			return name + "." + field, err
		}
	}
	if d.Driver == nil {
		return "", nil
	}
	door := Door{Node: "n1", Dir: d.dir, addr: func(port string) string {
		if !slices.Contains(d.Ports, port) {
			return ""
		}
		return "127.0.0.1:7000"
	}}
	for i, text := range d.Driver.Arguments {
		if _, err := d.fill(text, door); err != nil {
			return fmt.Sprintf("driver.arguments[%d]", i), err
		}
	}
	return "", nil
}

func (d *Description) checkStatus() (field string, err error) {
	for field, path := range map[string]string{"ready": d.Ready, "status.path": cmp.Or(d.Status, &Status{}).Path} {
		if path != "" && !strings.HasPrefix(path, "/") {
			return field, fmt.Errorf("%q does not begin with a slash", path)
		}
	}
	switch s := d.Status; {
	case s == nil && d.SingleLeader && !d.Driver.understands(opStatus):
		return "single_leader", errors.New("it needs status, or a driver with the status operation")
	case s == nil:
	case s.Path == "" || s.Leader == "" && s.Role == "":
		return "status", errors.New("path is required, and leader or role")
	case s.Exact && (s.Role == "" || s.Term == ""):
		return "status.exact", errors.New("it needs role and term")
	default:
		for field, path := range map[string]string{"leader": s.Leader, "role": s.Role, "term": s.Term} {
			if err := checkPath(path); err != nil {
				return "status." + field, err
			}
		}
	}
	return "", nil
}

func (d *Description) checkExpressions() (field string, err error) {
	if d.ReadyLog != "" {
		if d.readyLog, err = regexp.Compile(d.ReadyLog); err != nil {
			return "ready_log", err
		}
	}
	if d.Claim == "" {
		return "", nil
	}
	form, err := regexp.Compile(d.Claim)
	if err == nil && form.NumSubexp() != 1 {
		err = fmt.Errorf("it needs exactly one group, for the term, and has %d", form.NumSubexp())
	}
	d.claim = form
	return "claim", err
}
