package etcd

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/yamlfile"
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

// A config is a user's configuration file.
type config struct {
	given  deploy.Tree
	auth   bool
	jwtKey string // replaces the user's, if tokens are signed
}

// readConfig reads a configuration file, and refuses settings that one of the versions would ignore.
func readConfig(path string, versions []string, auth bool) (*config, error) {
	c := &config{auth: auth}
	doc, err := yamlfile.Load(path, &c.given)
	if err != nil {
		return nil, err
	}
	if setting, err := c.check(versions); err != nil {
		return nil, doc.Wrap(setting, err)
	}
	if strings.HasPrefix(c.given.Text("auth-token"), "jwt") {
		c.jwtKey = deploy.NewKey()
	}
	return c, nil
}

func (c *config) check(versions []string) (setting string, err error) {
	for _, path := range c.given.Paths() {
		if c.given.Text(path) == "" || dropped(path) {
			continue
		}
		for _, name := range versions {
			if v, _ := parse(name); !v.reads(path) { // New has validated it
				return path, fmt.Errorf("etcd %s has no such setting, and would ignore it", name)
			}
		}
		if !c.auth && slices.Contains(authSettings, path) {
			return path, errNeedsAuth
		}
	}
	for section, urls := range map[string]string{clientSecurity: "listen-client-urls", peerSecurity: "listen-peer-urls"} {
		switch secure := strings.Contains(c.given.Text(urls), "https://"); {
		case c.secures(section) && !secure:
			return section, fmt.Errorf("etcd would ignore it and serve plain HTTP, because %s has no https URL", urls)
		case secure && !c.secures(section):
			return urls, fmt.Errorf("an https URL needs cert-file or auto-tls in %s", section)
		case !secure && c.given.Text(section+".client-cert-auth") == "true":
			return section + ".client-cert-auth", errors.New("etcd would ignore it, because it has no certificate")
		}
	}
	for path, harmless := range map[string]string{"force-new-cluster": "false", "proxy": "off"} {
		if cmp.Or(c.given.Text(path), harmless) != harmless {
			return path, errors.New("a member with this setting does not join the others")
		}
	}
	return "", nil
}

// secures reports whether a section turns TLS on.
func (c *config) secures(section string) bool {
	return c.given.Text(section+".cert-file") != "" || c.given.Text(section+".auto-tls") == "true"
}

// dropped reports whether members do not get a setting, because it names other hosts or files outside the run.
func dropped(path string) bool {
	return strings.HasPrefix(path, "discovery") || strings.Contains(path, "distributed-tracing") ||
		slices.Contains([]string{
			"listen-metrics-urls", "listen-client-http-urls", "wal-dir", "enable-log-rotation", "log-rotation-config-json",
			"log-output", "log-format",
		}, path)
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
		case dropped(path):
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

// Settings implements [harness.Configured].
func (t *Target) Settings() []history.Setting {
	if t.config == nil {
		return nil
	}
	const dataDir = "DATA"
	own := t.placed(harness.Placement{Node: "n1", DataDir: dataDir, Members: []harness.Member{{Name: "n1"}}})
	return deploy.Compare(t.config.given, t.config.forMember(own, dataDir), func(path string) bool {
		return slices.ContainsFunc(own, func(pair [2]string) bool { return pair[0] == path })
	})
}

// setting returns the value that the user gave a setting, in a flag or in the configuration file, or "".
func (t *Target) setting(name string) (value string) {
	if t.config != nil {
		return t.config.given.Text(name)
	}
	for _, flag := range t.Flags {
		if given, ok := strings.CutPrefix(flag, "--"+name+"="); ok {
			value = given
		}
	}
	return value
}
