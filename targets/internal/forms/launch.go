package forms

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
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
	// Private marks each [Mount.Source] that belongs to the deployment, and that only servers mount.
	Private map[string]bool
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

// A Mount is a source of files whose content the deployment does not show.
type Mount struct {
	// Name is for messages, such as "./conf" or "the Secret a at /b". Place is as in [Value].
	Name, Place string
	// Path is set if the source is a file or directory of the host.
	Path string
	// Source is Path, or else names the volume.
	Source string
}

// Resolve returns the clean path that the server opens for an argument.
func (l Launch) Resolve(v Value) string {
	if path.IsAbs(v.Text) || v.Unknown != "" {
		return path.Clean(v.Text)
	}
	return path.Join(l.WorkDir, v.Text)
}

// MountAt returns the unread source of a clean path in the container, or the zero Mount. A deeper mount hides others.
func (l Launch) MountAt(name string) (mount Mount) {
	for _, target := range slices.Sorted(maps.Keys(l.Unread)) {
		if rest, isAbove := strings.CutPrefix(name+"/", target+"/"); isAbove {
			mount = l.Unread[target]
			if mount.Path != "" {
				mount.Name = path.Join(mount.Name, rest)
				mount.Path = path.Join(mount.Path, rest)
			}
		}
	}
	return mount
}

// Copies returns the files that stand for a source. Users give copies, so a file belongs to the path that ends most
// like its own, among the server's sources and the mounts of all containers. The loose files resemble none of these.
func (l Launch) Copies(files []File, source string, sources ...string) (found, loose []File) {
	all := slices.AppendSeq(append([]string{source}, sources...), maps.Keys(l.HostPaths))
	most := 1
	for _, f := range files {
		switch best := likeness(f.Name, all...); {
		case best == 0:
			loose = append(loose, f)
		case best < most, likeness(f.Name, source) < best:
		case best > most:
			most = best
			found = []File{f}
		default:
			found = append(found, f)
		}
	}
	return found, loose
}

// likeness returns the most elements at the end of a file's path that agree with one of some paths, or with an entry of
// such a directory.
func likeness(file string, others ...string) (most int) {
	file, _ = filepath.Abs(file)
	for _, other := range others {
		most = max(most, commonEnd(file, other))
		if n := commonEnd(filepath.Dir(file), other); n > 0 {
			most = max(most, n+1)
		}
	}
	return most
}

func commonEnd(a, b string) int {
	if a == "/" || b == "" || path.Base(a) != path.Base(b) {
		return 0
	}
	return 1 + commonEnd(path.Dir(a), path.Dir(b))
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
