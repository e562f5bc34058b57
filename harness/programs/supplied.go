package programs

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/mod/semver"
)

// Supplied is the value of the flag --program or --image: the user's own servers, each as NAME or VERSION=NAME.
type Supplied []string

// SuppliedUsage is the help of --program.
const SuppliedUsage = "server `binary` to run, instead of the one that sunder builds; with several versions, " +
	"repeat it as VERSION=PATH"

func (s *Supplied) String() string { return strings.Join(*s, ",") }

// Set implements [flag.Value].
func (s *Supplied) Set(text string) error {
	*s = append(*s, SplitPaths(text)...)
	return nil
}

// ByVersion assigns the servers to the versions of a run. Those that name no version are taken in order, and there
// must then be one for each version. A version may be left without a server. Errors begin with the flag's name.
func (s *Supplied) ByVersion(flag, first string, others []string) (map[string]string, error) {
	versions, paths := append([]string{first}, others...), map[string]string{}
	for i, text := range *s {
		version, path, named := strings.Cut(text, "=")
		version = "v" + strings.TrimPrefix(version, "v")
		if !named || !semver.IsValid(version) {
			if len(*s) != len(versions) {
				return nil, fmt.Errorf("--%s: give one for each version (%s), or begin each with VERSION=",
					flag, strings.Join(versions, ", "))
			}
			version, path = versions[i], text
		}
		switch {
		case !slices.Contains(versions, version):
			return nil, fmt.Errorf("--%s: --target does not name the version %s", flag, version)
		case path == "" || paths[version] != "":
			return nil, fmt.Errorf("--%s: give exactly one for %s", flag, version)
		}
		paths[version] = path
	}
	return paths, nil
}

// SplitPaths splits the value of a flag at its commas, except those that belong to the name of an existing file.
func SplitPaths(text string) (paths []string) {
	for text != "" {
		end := len(text)
		for strings.Contains(text[:end], ",") {
			if _, err := os.Stat(text[:end]); err == nil {
				break
			}
			end = strings.LastIndex(text[:end], ",")
		}
		paths, text = append(paths, text[:end]), strings.TrimPrefix(text[end:], ",")
	}
	return paths
}
