package consul

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	pathpkg "path" // this package has a function path
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/targets/internal/forms"
)

// This file finds the files that an agent loads, in its order: that of its flags, and in a directory that of the names.

// A configPlace is the value of -config-file or -config-dir.
type configPlace struct {
	forms.Value
	isDir bool
}

// A source is a file or directory that the agent loads, but whose content the deployment does not show.
type source struct {
	forms.Mount
	target string // the agent's path
	isDir  bool
	// isOptional marks a directory that may well be empty.
	isOptional bool
}

// localConfig is the variable that the image's entry point writes to local.json.
const localConfig = "CONSUL_LOCAL_CONFIG"

func (r *deploymentReader) variable(name string) forms.Variable {
	if i := slices.IndexFunc(r.launch.Env, func(v forms.Variable) bool { return v.Name == name }); i >= 0 {
		return r.launch.Env[i]
	}
	return forms.Variable{}
}

// officialImage matches HashiCorp's images, also in a mirror. Any other may have its own files and command.
var officialImage = regexp.MustCompile(`(^|^docker\.io/|(^|/)(hashicorp|library)/)consul(-enterprise)?(-fips)?($|[:@])`)

// imageDir returns the directory that the image's entry point gives to the agent.
func (r *deploymentReader) imageDir() string {
	if strings.Contains(r.launch.Image, "bitnami") {
		return "/opt/bitnami/consul/conf"
	}
	return pathpkg.Clean(cmp.Or(r.variable("CONSUL_CONFIG_DIR").Text, "/consul/config"))
}

// load finds the agent's files among those of the deployment and the user's own, and names all others.
func (r *deploymentReader) load(own []forms.File) {
	files := map[string]forms.File{} // by the agent's path
	for name, file := range r.launch.Mounted {
		files[name] = forms.File{Name: name, Text: file.Text}
	}
	showsNoStart := !r.hasCommand && !r.launch.InContainer
	var local forms.File
	if v := r.variable(localConfig); v.Text != "" && !v.External && (r.launch.EntryPoint || showsNoStart) {
		local = forms.File{Name: v.Place + ": " + v.Name, Text: v.Text}
		files[r.imageDir()+"/local.json"] = local
	}
	if r.launch.ByEntryPoint || showsNoStart {
		r.places = slices.Insert(r.places, 0, configPlace{forms.Value{Text: r.imageDir()}, true})
	}
	var missing []source
	if !showsNoStart {
		own, missing = r.placeOwn(own, files)
	}

	for _, place := range r.places {
		for _, name := range slices.Sorted(maps.Keys(files)) {
			if r.loads(place.Text, name) {
				r.files = slices.DeleteFunc(r.files, func(f forms.File) bool { return f == files[name] })
				r.files = append(r.files, files[name])
			}
		}
	}
	r.loadsLocalConfig = slices.Contains(r.files, local)
	if showsNoStart || r.launch.Incomplete && len(r.places) == 0 { // nothing says which files the agent loads
		r.files = append(r.files, own...)
		own = nil
	}

	for _, name := range slices.Sorted(maps.Keys(files)) {
		switch _, isMounted := r.launch.Mounted[name]; {
		case slices.Contains(r.files, files[name]), files[name] == local:
		case !isMounted:
			own = append(own, files[name])
		case isConfigFile(name):
			r.leftOut = append(r.leftOut, forms.Omission{Name: name, Reason: "the command does not name this file"})
		}
	}
	for _, f := range own {
		r.warn("%s is not tested, because the tested agent does not load a file of this name and directory", f.Name)
	}
	r.reportMissing(missing)
}

// loads reports whether the agent loads a file if a flag names a place.
func (r *deploymentReader) loads(place, name string) bool {
	hasFormat := isConfigFile(name) || r.anyName || strings.HasSuffix(name, forms.Placeholder)
	return hasFormat && (name == place || pathpkg.Dir(name) == place)
}

// sources returns what the agent loads beyond some known files.
func (r *deploymentReader) sources(known map[string]forms.File) (all []source) {
	targets := slices.Sorted(maps.Keys(r.launch.Unread))
	names := slices.Collect(maps.Keys(known))
	for _, p := range r.places {
		place := p.Text
		name := strings.ReplaceAll(place, forms.Placeholder, "...")
		isKnown := slices.ContainsFunc(names, func(f string) bool { return r.loads(place, f) })
		whole := source{target: place, isDir: !isConfigFile(place) && (p.isDir || pathpkg.Ext(place) == ".d")}
		whole.Mount = r.launch.MountAt(place)
		for _, target := range targets {
			if target != place && r.loads(place, target) {
				isKnown = true
				all = append(all, source{Mount: r.launch.Unread[target], target: target})
			}
		}
		if whole.Name == "" { // it is on the host, or in the image
			isOfImage := r.launch.InContainer && place == r.imageDir()
			isEmpty := isOfImage && officialImage.MatchString(r.launch.Image)
			if isEmpty || r.launch.InContainer && isKnown { // nothing else is there
				continue
			}
			whole.isOptional = isOfImage || isKnown
			whole.Mount = forms.Mount{Name: name, Place: p.Place}
		}
		if !slices.Contains(names, place) && !r.isEmpty(whole) && !slices.Contains(all, whole) {
			all = append(all, whole)
		}
	}
	return all
}

// isEmpty reports whether a mounted directory is certain to add no settings.
func (r *deploymentReader) isEmpty(s source) bool {
	if !r.launch.ByEntryPoint || !r.launch.Private[s.Source] { // a script or another container may fill it
		return false
	}
	if s.Path == "" { // a volume for data, above the image's empty directory
		return s.target == "/consul/config" && s.Mount == r.launch.Unread["/consul"] &&
			officialImage.MatchString(r.launch.Image)
	}
	entries, err := os.ReadDir(s.Path)
	return err == nil && !slices.ContainsFunc(entries, func(e os.DirEntry) bool { return r.loads(".", e.Name()) })
}

// placeOwn adds the user's files where the agent has them. It returns the files without a source, and the sources
// without a file.
func (r *deploymentReader) placeOwn(own []forms.File, files map[string]forms.File) ([]forms.File, []source) {
	sources := r.sources(files)
	var all []string
	for _, s := range sources {
		all = append(all, cmp.Or(s.Path, s.target))
	}
	rest := slices.Clone(own)
	put := func(f forms.File, s source) {
		if s.isDir {
			s.target = pathpkg.Join(s.target, filepath.Base(f.Name))
		}
		_, isTaken := files[s.target]
		_, isMountPoint := r.launch.Unread[s.target]
		if isHidden := s.isDir && isMountPoint; !isTaken && !isHidden {
			files[s.target] = f
			rest = slices.DeleteFunc(rest, func(other forms.File) bool { return other == f })
		}
	}

	var missing []source
	for _, s := range sources {
		found, _ := r.launch.Copies(own, cmp.Or(s.Path, s.target), all...)
		for _, f := range found {
			put(f, s)
		}
		if len(found) == 0 {
			missing = append(missing, s)
		} else if s.isDir {
			dir := filepath.Dir(found[0].Name)
			if whole, _ := filepath.Abs(dir); isDir(s.Path) && whole != s.Path {
				r.warn("%s is tested as if it came from %s", found[0].Name, s.Name)
			}
			siblings, _ := configFiles(dir)
			for _, name := range siblings {
				if !slices.ContainsFunc(own, func(f forms.File) bool { return filepath.Clean(f.Name) == name }) {
					r.reportUnread(name)
				}
			}
		}
	}

	// Files that resemble no source stand for the first that may have any names.
	_, loose := r.launch.Copies(rest, "", all...)
	i := slices.IndexFunc(missing, func(s source) bool {
		return s.isDir && !isDir(s.Path) || s.Path == "" && len(loose) == 1 && len(sources) == 1
	})
	if i < 0 || len(loose) == 0 {
		return rest, missing
	}
	for _, f := range loose {
		put(f, missing[i])
		if r.launch.InContainer || !missing[i].isDir || len(missing) > 1 {
			r.warn("%s is tested as if it came from %s", f.Name, missing[i].Name)
		}
	}
	return rest, slices.Delete(missing, i, i+1)
}

// reportMissing names the files and directories that the agent would read, but sunder was not given. Without them, the
// deployment can be tested only if the rest describes a server.
func (r *deploymentReader) reportMissing(missing []source) {
	for _, s := range missing {
		switch {
		case s.isOptional:
		case len(r.files) == 0 && r.fromFlags.Get("server") == nil:
			r.lacksFiles = true
			r.problems = append(r.problems,
				fmt.Errorf("%s: Consul would read %s; give it to --server-config too", s.Place, s.Name))
		default:
			r.reportUnread(s.Name)
		}
	}
}

func (r *deploymentReader) reportUnread(name string) {
	r.lacksFiles = true
	r.warn("the settings in %s are not tested; add them with another --server-config", name)
}
