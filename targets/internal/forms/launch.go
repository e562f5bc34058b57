package forms

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

// A Server says which program the files start.
type Server struct {
	// Program is the name of its binary, such as "etcd".
	Program string
	// Prefix begins the names of its variables, such as "ETCD_".
	Prefix string
	// Subcommand is the first argument of a server, such as "agent", if it needs one.
	Subcommand string
	// PerMember are the settings that normally differ between members, or between a member's starts, such as names and
	// addresses. Identity are those that differ only between clusters. Both are spelled as flags without dashes.
	PerMember, Identity deploy.Filter
	// IsSwitch, if set, reports whether a flag takes no value.
	IsSwitch func(flag string) bool
	// IsMember, if set, tells members from other users of the program, such as client agents, when the files have several.
	IsMember func(Launch) bool
	// Settings, if set, returns what a member gets from its flags and files, and whether all those files are known.
	Settings func(Launch) (_ map[string]string, complete bool)
	// ReadsOwn, if set, reports whether a member reads one of [Launch.Own]. Such a member is tested before the others.
	ReadsOwn func(Launch) bool
}

// A Launch is how the files start one server.
type Launch struct {
	// Args follow the program's name.
	Args []Value
	// Env is the server's environment, sorted by name. It includes variables with empty values.
	Env []Variable
	// Mounted has the files that the deployment puts into the server's container, such as those of a ConfigMap, by
	// their absolute paths there.
	Mounted map[string]File
	// Unread has the container's other mounts, by their absolute paths in it.
	Unread map[string]Mount
	// HostPaths is the set of paths that any container of the deployment mounts from its host.
	HostPaths map[string]bool
	// InContainer says that the server runs in an image. Image and WorkDir are set if the files name them.
	InContainer    bool
	Image, WorkDir string
	// EntryPoint says that the image's entry point runs. ByEntryPoint says that it also builds the server's command, and
	// so may add arguments.
	EntryPoint, ByEntryPoint bool
	// Own are the given files that are in none of this package's forms. They may be the server's own configuration.
	Own []File
	// LeftOut is what the files have, but the server would not get, such as a variable that another one overrides.
	LeftOut []Omission
	// Incomplete says that the files refer to variables or arguments that they do not have. A warning names those.
	Incomplete bool
	Warnings   []string
}

// ImageWarnings warns of the variables that the server ignores, but the image's entry point may turn into settings.
func (l Launch) ImageWarnings(isIgnored func(name string) bool) []string {
	var names []string
	for _, v := range l.Env {
		if l.EntryPoint && !v.Referenced && v.Text != "" && isIgnored(v.Name) {
			names = append(names, printable(v.Name))
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{"these variables are not tested, because only an image's own scripts can apply them: " +
		enumerate(names) + "; give the flags or the file that they result in to --server-config"}
}

// A Value is an argument, or the value of a variable, as the server would get it.
type Value struct {
	// Text has [Placeholder] for each part that the files do not determine.
	Text string
	// Unknown names the first such part, such as "a command substitution" or "the variable HOST". It is empty if there is
	// none.
	Unknown string
	// Place is the file, and the line if that is known.
	Place string
}

// Placeholder stands for an unknown part of a value.
const Placeholder = "\ufffc"

// unknown returns a value that comes from a source which the files do not determine.
func unknown(source, place string) Value { return Value{Placeholder, source, place} }

// with returns a value from the same place with a part of the text.
func (v Value) with(text string) Value {
	v.Text = text
	if !strings.Contains(text, Placeholder) {
		v.Unknown = ""
	}
	return v
}

// A builder joins the parts of a value.
type builder struct {
	strings.Builder
	unknown string
}

func (b *builder) add(part Value) {
	b.WriteString(part.Text)
	b.unknown = cmp.Or(b.unknown, part.Unknown)
}

func (b *builder) value(place string) Value { return Value{b.String(), b.unknown, place} }

func join(values []Value, separator, place string) Value {
	var b builder
	for i, v := range values {
		if i > 0 {
			b.WriteString(separator)
		}
		b.add(v)
	}
	return b.value(place)
}

// Wrap adds the value's place, and the name of its setting, to an error.
func (v Value) Wrap(name string, err error) error {
	return fmt.Errorf("%s: %s: %w", v.Place, name, err)
}

// A Variable is an environment variable.
type Variable struct {
	Name string
	Value
	// Referenced says that the command or another variable uses it, so it has a purpose even if the server ignores it.
	Referenced bool
	// External says that the deployment takes the whole value from elsewhere, such as a Secret. It is then also unknown.
	External bool
}

// A File is a text, and a name for it in messages.
type File struct{ Name, Text string }

// An Omission is a part of the files that does not reach the server.
type Omission struct {
	Name string
	// Reason is a clause in lower case, such as "systemd skips a line that begins with export".
	Reason string
}
