package forms

import (
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// A Mount is a source of files whose content the deployment does not show.
type Mount struct {
	// Name is for messages, such as "./conf" or "the Secret a at /b". Place is as in [Value].
	Name, Place string
	// Path is set if the source is a file or directory of the host.
	Path string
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
