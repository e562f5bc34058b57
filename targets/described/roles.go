package described

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// A Role is a kind of node that the members depend on, such as a coordination service. Clients do not call it, and
// sunder does not check its data. The nodes of a role "etcd" are named "etcd-1", "etcd-2" and so on.
//
// A fault on a member's links includes its links to these nodes. In a partition, they stay with the members that the
// fault did not select.
type Role struct {
	// Nodes is the number of nodes, which --nodes does not count. The default is 1. All roles together can have 30.
	Nodes int `yaml:"nodes"`
	// Target names a built-in target that launches the nodes, such as "etcd" or "etcd@v3.6.16". It can be combined only
	// with Nodes, Flags and Program. In Go, it must be one of the [Builtins].
	Target string `yaml:"target"`
	// Flags are the target flags of Target.
	Flags map[string]string `yaml:"flags"`

	// Program is the program of the nodes. With Target, it replaces the server that sunder would build.
	Program string `yaml:"program"`
	// Arguments are as for members. In all templates of a role, ".Members" are the nodes of that role.
	Arguments   []string          `yaml:"arguments"`
	Environment map[string]string `yaml:"environment"` // as for members
	Files       map[string]string `yaml:"files"`       // as for members
	Workdir     string            `yaml:"workdir"`     // as for members
	Root        *bool             `yaml:"root"`        // as for members
	Prepare     []Preparation     `yaml:"prepare"`     // as for members
	Ports       []string          `yaml:"ports"`       // as for members
	Ready       string            `yaml:"ready"`       // as for members
}

// Builtins are the targets that a role can name, by name.
type Builtins map[string]target.Entry

const (
	// roleMembers is the role of the members in templates.
	roleMembers = "members"
	// maxRoleNodes limits the nodes of all roles together.
	maxRoleNodes = 30
)

var roleName = regexp.MustCompile(`^[a-z][a-z0-9_]{0,19}$`)

func (d *Description) checkRoles() (field string, err error) {
	total := 0
	for _, name := range slices.Sorted(maps.Keys(d.Roles)) {
		r := d.Roles[name]
		r.Nodes = cmp.Or(r.Nodes, 1)
		switch {
		case !roleName.MatchString(name) || name == roleMembers:
			return "roles", fmt.Errorf("invalid name %q: use up to 20 lower-case letters, digits and underscores, "+
				"and not %s", name, roleMembers)
		case r.Nodes < 0 || r.Nodes > maxRoleNodes-total:
			return "roles." + name + ".nodes", fmt.Errorf("a role needs at least one node, and all roles can have %d",
				maxRoleNodes)
		}
		total += r.Nodes
		if field, err := d.checkRole(&r); err != nil {
			return subfield("roles."+name, field), err
		}
		d.Roles[name] = r
	}
	return "", nil
}

// checkRole validates a role, and fills in its defaults.
func (d *Description) checkRole(r *Role) (field string, err error) {
	launches := len(r.Arguments)+len(r.Environment)+len(r.Files)+len(r.Prepare)+len(r.Ports) > 0 ||
		r.Workdir != "" || r.Root != nil || r.Ready != ""
	switch {
	case r.Target != "" && launches:
		return "target", errors.New("a built-in target can be combined only with nodes, program and flags")
	case r.Target == "" && len(r.Flags) > 0:
		return "flags", errors.New("only a built-in target has flags; use arguments")
	case r.Program == "" && (r.Target == "" || d.Image != ""):
		return "", errors.New("program is required, except for a built-in target outside of an image")
	case r.Ready != "" && !strings.HasPrefix(r.Ready, "/"):
		return "ready", fmt.Errorf("%q does not begin with a slash", r.Ready)
	}
	if r.Ports == nil {
		r.Ports = []string{"peer", portClient}
	}
	if r.Program != "" {
		if r.Program, err = d.nodeProgram(r.Program); err != nil {
			return "program", err
		}
	}
	own := d.describe(r)
	if field, err := own.checkNames(); err != nil {
		return field, err
	}
	return own.checkStart()
}

// describe returns a description that launches the nodes of a role.
func (d *Description) describe(r *Role) *Description {
	return &Description{
		Name: d.Name, Image: d.Image, Flags: d.Flags, dir: d.dir,
		Program: r.Program, Arguments: r.Arguments, Environment: r.Environment, Files: r.Files, Workdir: r.Workdir,
		Root: r.Root, Prepare: r.Prepare, Ports: r.Ports, Ready: r.Ready,
	}
}

// ofRole is describe by name.
func (d *Description) ofRole(name string) *Description {
	if name == roleMembers {
		return d
	}
	return d.describe(new(d.Roles[name]))
}

// programRoles returns the names of the roles that are not built-in targets.
func (d *Description) programRoles() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(d.Roles)), func(name string) bool {
		return d.Roles[name].Target != ""
	})
}

func (d *Description) nodesOf(role string) []string {
	return target.NodeRole{Name: role, Nodes: d.Roles[role].Nodes}.NodeNames()
}

// placed returns the nodes of a role in a placement.
func (d *Description) placed(role string, p node.Placement) []node.Member {
	names := d.nodesOf(role)
	return slices.DeleteFunc(slices.Clone(p.Companions), func(m node.Member) bool {
		return !slices.Contains(names, m.Name)
	})
}

// Roles implements [target.RoleProvider].
func (t *Target) Roles() []target.NodeRole { return t.roles }

// addRoles creates the target's roles, and adds their ports to those of the members.
func (t *Target) addRoles(b Builtins) error {
	d := &t.description
	for _, name := range slices.Sorted(maps.Keys(d.Roles)) {
		r, own := d.Roles[name], d.ofRole(name)
		role := target.NodeRole{
			Name: name, Nodes: r.Nodes, Ready: own.ready,
			Spec: func(p node.Placement) node.Spec { return own.mustSpec(d.nodeOf(name, p)) },
		}
		if r.Target != "" {
			target, program, err := b.open(r)
			if err != nil {
				return fmt.Errorf("roles.%s: %w", name, err)
			}
			t.builtins, r.Ports = append(t.builtins, target), slices.Concat(r.Ports, target.Ports())
			adapter := builtinRole{d: d, role: name, target: target, program: program}
			role.Spec, role.Ready = adapter.spec, adapter.ready
		}
		for _, port := range r.Ports {
			if !slices.Contains(t.ports, port) {
				t.ports = append(slices.Clip(t.ports), port)
			}
		}
		t.roles = append(t.roles, role)
	}
	return nil
}

// find returns the built-in target of a role, and its version.
func (b Builtins) find(r Role) (e target.Entry, version string, err error) {
	name, version, versioned := strings.Cut(r.Target, "@")
	e, ok := b[name]
	switch {
	case len(b) == 0:
		return e, "", errors.New("no built-in targets were given; see described.Builtins")
	case !ok:
		return e, "", fmt.Errorf("unknown target %q; choose from %s", name, listKeys(b))
	case versioned && e.Version == "":
		return e, "", fmt.Errorf("%s has no versions; remove @%s", name, version)
	case r.Program != "" && e.Recipe == nil:
		return e, "", fmt.Errorf("%s chooses its own program; remove program", name)
	}
	return e, cmp.Or(version, e.Version), nil
}

// recipes returns the programs that must be built for the roles of a description.
func (b Builtins) recipes(d *Description) (all []programs.Recipe, err error) {
	for _, name := range slices.Sorted(maps.Keys(d.Roles)) {
		if r := d.Roles[name]; r.Target != "" {
			e, version, err := b.find(r)
			if err != nil {
				return nil, fmt.Errorf("roles.%s: %w", name, err)
			}
			if e.Recipe != nil && r.Program == "" {
				all = append(all, e.Source(version))
			}
		}
	}
	return all, nil
}

// open creates the built-in target of a role, and returns the path of its program.
func (b Builtins) open(r Role) (system target.Target, program string, err error) {
	e, version, err := b.find(r)
	program = r.Program
	switch {
	case err != nil || program != "":
	case e.Recipe != nil:
		program, _, err = programs.Cached(e.Source(version), runtime.GOARCH) // the fleet builds it
	case e.Self:
		program, err = os.Executable()
	case e.Files != nil:
		_, err = e.Files()
	}
	if err != nil {
		return nil, "", err
	}
	config := target.Config{Version: version, Flags: r.Flags}
	if system, err = e.New(flag.NewFlagSet("", flag.ContinueOnError))(config); err != nil {
		return nil, "", err
	}
	if s, ok := system.(target.SizeChecker); ok {
		err = s.Fits(r.Nodes)
	}
	return system, program, err
}

// A builtinRole presents the nodes of a role to a built-in target as its members n1, n2 and so on.
type builtinRole struct {
	d             *Description
	role, program string
	target        target.Target
}

func (b builtinRole) alias(node string) string { return "n" + strings.TrimPrefix(node, b.role+"-") }

func (b builtinRole) spec(p node.Placement) node.Spec {
	own := node.Placement{
		Node: b.alias(p.Node), Members: b.d.placed(b.role, p), DataDir: p.DataDir, Program: b.program, Seed: p.Seed,
	}
	for i, m := range own.Members {
		own.Members[i].Name = b.alias(m.Name)
	}
	spec := b.target.Spec(own)
	spec.Name = p.Node
	return spec
}

func (b builtinRole) ready(ctx context.Context, n node.Node) error {
	return b.target.Ready(ctx, aliased{n, b.alias(n.Name())})
}

type aliased struct {
	node.Node
	name string
}

func (a aliased) Name() string { return a.name }
