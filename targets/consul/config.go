package consul

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/yamlfile"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
	"github.com/sunder-dev/sunder/targets/internal/forms"
)

// readFiles reads files, and directories of them, in Consul's order.
func readFiles(paths ...string) (files []forms.File, problems []error) {
	for _, path := range paths {
		names, err := configFiles(path)
		problems = append(problems, err)
		for _, name := range names {
			text, err := yamlfile.Read(name) // any text that users edit
			problems = append(problems, err)
			files = append(files, forms.File{Name: name, Text: string(text)})
		}
	}
	return files, problems
}

// parseFile returns the settings of a file, each in one spelling.
func parseFile(f forms.File) (deploy.Tree, error) {
	text := strings.TrimPrefix(f.Text, "\ufeff")
	if filepath.Ext(f.Name) == ".json" && !strings.HasPrefix(strings.TrimSpace(text), "{") {
		return nil, fmt.Errorf("%s: Consul reads a file with this name as JSON, but it has no JSON object", f.Name)
	}
	parsed, err := parseConfig(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.Name, err)
	}
	one := deploy.Tree{}
	overlay(one, parsed, false)
	return one, nil
}

// readConfig reads files in HCL or JSON, and directories of them, and merges them in order.
func readConfig(paths ...string) (deploy.Tree, error) {
	files, problems := readFiles(paths...)
	given := deploy.Tree{}
	for _, f := range files {
		one, err := parseFile(f)
		problems = append(problems, err)
		overlay(given, one, false)
	}
	return given, deploy.Join(problems)
}

// configFiles returns the files that Consul reads for a path: in a directory, *.hcl and *.json, sorted by name.
func configFiles(path string) (files []string, err error) {
	if !isDir(path) {
		return []string{path}, nil
	}
	entries, err := os.ReadDir(path)
	for _, e := range entries {
		file := filepath.Join(path, e.Name())
		if isConfigFile(file) && !isDir(file) {
			files = append(files, file)
		}
	}
	if err == nil && files == nil {
		err = fmt.Errorf("%s has no file that ends in .hcl or .json", path)
	}
	return files, err
}

func isConfigFile(name string) bool {
	return filepath.Ext(name) == ".hcl" || filepath.Ext(name) == ".json"
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// overlay merges settings into a section as Consul does: sections are merged, lists are appended, and other values are
// replaced. It also gives each setting one spelling, because Consul ignores the case of keys, and takes a list of
// objects for a section. The settings that really are lists of objects are all dropped later.
func overlay(into, from deploy.Tree, keepCase bool) {
	var add func(key string, value any)
	add = func(key string, value any) {
		switch value := value.(type) {
		case nil:
		case float64:
			into[key] = value
			if whole := int64(value); float64(whole) == value { // so that its text has no exponent
				into[key] = whole
			}
		case map[string]any:
			overlay(into.Section(key), value, key == "node_meta" || key == "response_headers")
		case []map[string]any:
			for _, section := range value {
				add(key, section)
			}
		case []any:
			for _, element := range value {
				switch element.(type) {
				case map[string]any, []map[string]any, []any:
					add(key, element)
				default:
					list, _ := into[key].([]any)
					into[key] = append(list, element)
				}
			}
		default:
			into[key] = value
		}
	}
	for _, key := range slices.Sorted(maps.Keys(from)) {
		if keepCase {
			add(key, from[key])
		} else {
			add(deploy.Fold(key), from[key])
		}
	}
}

// checkConfig returns all reasons why servers would not run as the merged files say.
func checkConfig(given deploy.Tree, auth bool) error {
	var problems []error
	refuse := func(wrong bool, why string) {
		if wrong {
			problems = append(problems, errors.New(why))
		}
	}
	https, acls := servesHTTPS(given), given.Text("acl.enabled")
	refuse(len(given) == 0, "found no settings; for Consul's defaults, write a file with only server = true")
	refuse(given.Text("server") == "false", "server: this is the file of a client agent; use that of a server")
	refuse(https && firstOf(given, "tls.https.cert_file", "tls.defaults.cert_file", "cert_file") == "",
		"ports.https: it needs cert_file")
	refuse(given.Get("ports.https") == nil && given.Get("tls.https") != nil,
		"tls.https: Consul would ignore it and serve plain HTTP, because ports.https is not set")
	refuse(given.Get("acl") != nil && acls != "true" && acls != "false",
		"acl: Consul would ignore it, because acl.enabled is not set")
	refuse(auth && acls != "true", "--auth: the configuration does not enable ACLs")
	for _, path := range given.Paths() {
		refuse(given.Get(path) == nil && !dropped.Has(path), path+": a key has a dot; write a block")
	}
	return deploy.Join(append(problems, checkLeftOut(given)...))
}

func firstOf(t deploy.Tree, paths ...string) string {
	for _, path := range paths {
		if text := t.Text(path); text != "" {
			return text
		}
	}
	return ""
}

func servesHTTPS(t deploy.Tree) bool {
	port, _ := strconv.Atoi(t.Text("ports.https")) // Consul reports anything else
	return port > 0
}

// ignoresHTTPS reports whether a setting is about HTTPS, which the configuration turns off.
func ignoresHTTPS(given deploy.Tree, path string) bool {
	return strings.HasPrefix(path, "tls.https.") && !servesHTTPS(given)
}

// withOwnFiles returns a user's settings with the certificates of the run, and without those that are dropped. It
// leaves no section empty, because Consul refuses some empty ones, such as a service.
func withOwnFiles(given deploy.Tree, dataDir string) deploy.Tree {
	files := map[string]string{
		"ca_file": deploy.CAFile, "ca_path": deploy.CAFile, "cert_file": deploy.CertFile, "key_file": deploy.KeyFile,
	}
	used := deploy.Tree{}
	for _, path := range given.Paths() {
		section, key := path[:strings.LastIndex(path, ".")+1], path[strings.LastIndex(path, ".")+1:]
		switch {
		case dropped.Has(path), ignoresHTTPS(given, path):
		case files[key] != "" && given.Text(path) != "":
			used.Add(section+strings.Replace(key, "ca_path", "ca_file", 1), dataDir+"/"+files[key])
		default:
			used.Add(path, given.Get(path))
		}
	}
	return used
}
