package etcd

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/targets/etcd/internal/forms"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

// The sections of a configuration file about TLS.
const (
	clientSecurity = "client-transport-security"
	peerSecurity   = "peer-transport-security"
)

// The files that members get from sunder, besides certificates.
const (
	configFile = "etcd.yaml"
	jwtKeyFile = "jwt.pem"
)

// A config is a user's configuration, in the form of etcd's YAML file.
type config struct {
	given  deploy.Tree
	auth   bool
	jwtKey string // replaces the user's, if tokens are signed
	// ignored names the parts of the files that are not in given.
	ignored, warnings []string
}

// readConfig reads configuration files, and refuses the settings that one of the versions would ignore or reject.
func readConfig(paths, versions []string, auth bool) (*config, error) {
	read, problems := forms.Read(paths)
	c := &config{given: deploy.Tree{}, auth: auth, ignored: read.Ignored, warnings: read.Warnings}
	sources := map[string]forms.Setting{} // by path, and by section
	for _, s := range read.Settings {
		if s.IsFlag {
			s.Name = keyOf(s.Name)
		}
		section, _, _ := strings.Cut(s.Name, ".")
		sources[s.Name], sources[section] = s, s
		if err := c.add(s, versions); err != nil {
			problems = append(problems, s.Wrap(err))
		}
	}
	for _, pair := range [][2]string{{clientSecurity, "listen-client-urls"}, {peerSecurity, "listen-peer-urls"}} {
		if path, err := c.checkTLS(pair[0], pair[1]); err != nil {
			problems = append(problems, sources[path].Wrap(err))
		}
	}
	if sources["auto-compaction-retention"].IsFlag && c.given["auto-compaction-mode"] == nil {
		c.given["auto-compaction-mode"] = "periodic" // the default of the flag, but not of the key in all versions
	}
	if strings.HasPrefix(c.given.Text("auth-token"), "jwt") {
		c.jwtKey = deploy.NewKey()
	}
	return c, deploy.Join(problems)
}

// add checks a setting whose name is a path, and stores it with the type that etcd expects.
func (c *config) add(s forms.Setting, versions []string) (err error) {
	path, value := s.Name, s.Value
	switch {
	case value == nil || value == "":
		return nil
	case path == "proxy" && value != "off":
		return errAlone
	case dropped.Has(path):
		c.given.Add(path, value)
		return nil
	case s.IsFlag:
		value, err = fromFlag(path, fmt.Sprint(value))
	default:
		value, err = fromYAML(path, value)
	}
	lacks := slices.IndexFunc(versions, func(name string) bool {
		v, _ := parse(name) // New has validated it
		return !v.reads(path)
	})
	switch {
	case lacks >= 0 && (s.Referenced || leftovers.Has(path)):
		c.ignored = append(c.ignored, path)
		return nil
	case lacks >= 0:
		return fmt.Errorf("etcd %s has no such setting; check its spelling, and the version in --target", versions[lacks])
	case err != nil:
		return err
	case !c.auth && slices.Contains(authSettings, path):
		return errNeedsAuth
	}
	if _, err := json.Marshal(value); err != nil {
		return errors.New("the value is not a finite number")
	}
	c.given.Add(path, value)
	if path == "force-new-cluster" && c.given.Text(path) == "true" {
		return errAlone
	}
	return nil
}

// leftovers are in the sample files of old versions, and concern nothing that sunder tests.
var leftovers = deploy.Filter{"enable-v2", "debug", "log-package-levels"}

var errAlone = errors.New("a member with this setting does not join the others")

// checkTLS returns an error if a section about TLS does not fit its URLs.
func (c *config) checkTLS(section, urls string) (path string, err error) {
	switch secure := strings.Contains(c.given.Text(urls), "https://"); {
	case c.secures(section) && !secure:
		return section, fmt.Errorf("etcd would ignore it and serve plain HTTP, because %s has no https URL", urls)
	case secure && !c.secures(section):
		return urls, fmt.Errorf("an https URL needs cert-file or auto-tls in %s", section)
	case !secure && c.given.Text(section+".client-cert-auth") == "true":
		return section + ".client-cert-auth", errors.New("etcd would ignore it, because it has no certificate")
	case secure && section == clientSecurity && c.given.Text(section+".cert-file") == "":
		return section + ".auto-tls", errors.New("clients cannot verify the certificates of auto-tls; name a cert-file")
	}
	return "", nil
}

// secures reports whether a section turns TLS on.
func (c *config) secures(section string) bool {
	return c.given.Text(section+".cert-file") != "" || c.given.Text(section+".auto-tls") == "true"
}

// names returns the values of a setting of both sections about TLS, which may be a text or a list.
func (c *config) names(key string) (names []string) {
	for _, section := range []string{peerSecurity, clientSecurity} {
		if list, ok := c.given.Get(section + "." + key).([]any); ok {
			for _, name := range list {
				names = append(names, fmt.Sprint(name))
			}
		} else if name := c.given.Text(section + "." + key); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// forMember returns the file that a member gets. own has the settings that follow from its placement.
func (c *config) forMember(own [][2]string, dataDir string) deploy.Tree {
	used := deploy.Tree{}
	for _, path := range c.given.Paths() {
		key := path[strings.LastIndex(path, ".")+1:]
		switch file, ok := certificateFiles[key]; {
		case dropped.Has(path), outside.Has(path):
		case !ok:
			used.Add(path, c.given.Get(path))
		case c.given.Text(path) != "":
			used.Add(path, dataDir+"/"+file)
		}
	}
	for _, pair := range own {
		used = used.With(pair[0], pair[1])
	}
	used = used.With("log-outputs", []string{"stderr"})
	if cmp.Or(c.given.Text("log-level"), "info") != "debug" { // elections are logged at this level
		used = used.With("log-level", "info")
	}
	if c.auth && used.Get("bcrypt-cost") == nil {
		used = used.With("bcrypt-cost", leastBcryptCost)
	}
	if c.jwtKey != "" {
		token := "jwt,sign-method=ES256,priv-key=" + dataDir + "/" + jwtKeyFile
		for option := range strings.SplitSeq(c.given.Text("auth-token"), ",") {
			if strings.HasPrefix(option, "ttl=") {
				token += "," + option
			}
		}
		used = used.With("auth-token", token)
	}
	return used
}

// certificateFiles maps the settings that name certificates and keys to the files that replace them.
var certificateFiles = map[string]string{
	"cert-file": deploy.CertFile, "key-file": deploy.KeyFile, "trusted-ca-file": deploy.CAFile,
	"client-cert-file": deploy.CertFile, "client-key-file": deploy.KeyFile,
}

// files returns the files of a member, other than certificates.
func (c *config) files(own [][2]string, dataDir string) map[string]string {
	text, _ := json.MarshalIndent(c.forMember(own, dataDir), "", "  ") // it was read from YAML, which includes JSON
	files := map[string]string{configFile: string(text)}
	if c.jwtKey != "" {
		files[jwtKeyFile] = c.jwtKey
	}
	return files
}

// Settings implements [target.SettingsReporter].
func (t *Target) Settings() []history.Setting {
	if t.config == nil {
		return nil
	}
	own := t.placed(anyPlacement)
	settings := deploy.Compare(t.config.given, t.config.forMember(own, anyPlacement.DataDir), func(path string) bool {
		return slices.ContainsFunc(own, func(pair [2]string) bool { return pair[0] == path })
	})
	for _, name := range t.config.ignored {
		settings = append(settings, history.Setting{Name: name, Source: history.Removed})
	}
	return settings
}

// anyPlacement serves to find the settings that all members share.
var anyPlacement = node.Placement{Node: "n1", DataDir: "DATA", Members: []node.Member{{Name: "n1"}}}

// setting returns the value that the user gave a setting, in a file, a flag or the environment, or "".
func (t *Target) setting(name string) string {
	if t.config != nil {
		return t.config.given.Text(name)
	}
	for _, f := range slices.Backward(deploy.ParseFlags(t.Flags)) {
		if f.Name == name {
			return f.Value
		}
	}
	return t.inherited(name)
}
