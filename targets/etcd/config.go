package etcd

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
	"github.com/sunder-dev/sunder/targets/internal/forms"
)

// This file decides what becomes of each setting of a deployment. Members get a setting in the form that the user
// wrote, so that etcd itself judges it. sunder keeps back only what would leave the test cluster, and what etcd would
// ignore.

// The sections of a configuration file about TLS.
const (
	clientSecurity = "client-transport-security"
	peerSecurity   = "peer-transport-security"
)

// A config is a user's deployment.
type config struct {
	settings []setting
	releases []release
	// hasFile says that etcd has a YAML file, and therefore ignores flags and variables. readsOwn says that the user
	// gave a file of that name.
	hasFile, readsOwn bool
	// incomplete says that the deployment has settings which sunder was not given.
	incomplete bool
	auth       bool
	jwtKey     string // replaces the user's, if tokens are signed
	leftOut    []forms.Omission
	warnings   []string
}

// A release is a version that members run.
type release struct {
	version
	name string
}

// allFlagsKnown reports whether a flag that sunder does not know is certain to be rejected. A series gains flags in
// patch releases, but loses none.
func (r release) allFlagsKnown() bool {
	return r.patch <= lastRead[r.minor] && r.minor > oldest && !strings.Contains(r.name, "+source")
}

// wasRead reports whether sunder's checks are those of this very release.
func (r release) wasRead() bool {
	return r.allFlagsKnown() && r.patch == lastRead[r.minor] && !strings.Contains(r.name, "-")
}

// A fate says what becomes of a setting. The fields are those of [history.Setting].
type fate struct {
	source, reason string
	unverified     bool
	// read says that etcd would act on the setting, whether or not members get it.
	read bool
}

func leftOut(reason string) fate { return fate{source: history.Removed, reason: reason} }

// readConfig reads the files of a deployment, and refuses it if one of the versions would.
func readConfig(paths, versions []string, auth bool) (*config, error) {
	launch, problems := forms.Read(paths, forms.Server{
		Program:   "etcd",
		Prefix:    envPrefix,
		PerMember: slices.Concat(placedSettings, deploy.Filter{"*-urls", "*-file", "wal-dir"}),
		Identity:  deploy.Filter{"initial-cluster", "initial-cluster-token", "discovery*"},
		IsSwitch:  func(flag string) bool { return knownFlags[flag].kind == boolKind },
		ReadsOwn: func(launch forms.Launch) bool {
			var c config
			c.collect(launch)
			return c.readsOwn
		},
	})
	c := &config{auth: auth, incomplete: launch.Incomplete, leftOut: launch.LeftOut, warnings: launch.Warnings}
	for _, name := range versions {
		v, _ := parse(name) // New has validated it
		c.releases = append(c.releases, release{v, name})
	}
	problems = append(problems, c.collect(launch)...)
	c.warnings = append(c.warnings, launch.ImageWarnings(func(name string) bool {
		return strings.HasPrefix(name, envPrefix) && readVariables([]forms.Variable{{Name: name}})[0].flag == ""
	})...)
	for i := range c.settings {
		s := &c.settings[i]
		var err error
		if s.fate, err = c.decide(i); err != nil {
			problems = append(problems, s.wrap(err))
		}
	}
	if len(problems) == 0 { // the rules about several settings assume that each has its type
		problems = c.validate()
	}
	ofEtcd := func(s setting) bool { return s.form != asVariable || strings.HasPrefix(s.name, envPrefix) }
	if len(problems) == 0 && !slices.ContainsFunc(c.settings, ofEtcd) {
		problems = append(problems, errors.New("found no settings of etcd"))
	}
	if strings.HasPrefix(c.text("auth-token"), "jwt") {
		c.jwtKey = deploy.NewKey()
	}
	return c, deploy.Join(problems)
}

// filesAt returns the files that stand for a path of the tested member, and warns of the other given ones.
func (c *config) filesAt(launch forms.Launch, name string) ([]forms.File, error) {
	mount := launch.MountAt(name)
	source := cmp.Or(mount.Name, "the path in --config-file")
	files, loose := launch.Copies(launch.Own, cmp.Or(mount.Path, name))
	c.readsOwn = len(files) > 0
	if _, err := os.Stat(mount.Path); err != nil && !c.readsOwn {
		files = loose // a renamed copy, of an original that is not on this machine
	}
	if file, isMounted := launch.Mounted[name]; isMounted {
		files = []forms.File{file}
		source = file.Name
	}
	for _, f := range launch.Own {
		switch whole, _ := filepath.Abs(f.Name); {
		case !slices.Contains(files, f):
			c.warn("%s is not tested, because the tested member reads %s; give one member's files", f.Name, source)
		case whole != mount.Path && (mount.Name != "" || !c.readsOwn):
			c.warn("%s is tested as if it came from %s; if it is no copy of that, give the original", f.Name, source)
		}
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("etcd would read only that file; give %s to --server-config", cmp.Or(mount.Name, "it"))
	}
	return files, nil
}

// collect reads the flags and variables of a launch, and its YAML file.
func (c *config) collect(launch forms.Launch) (problems []error) {
	flags, problems := readArgs(launch.Args)
	c.settings = slices.Concat(readVariables(launch.Env), flags)

	var named *setting // a flag takes precedence
	for i, s := range c.settings {
		if s.flag == "config-file" && (s.Text != "" || s.form == asFlag && named != nil && named.form == asFlag) {
			named = &c.settings[i]
		}
	}
	if named != nil && named.Text == "" {
		named = nil
	}
	files := launch.Own
	if named != nil {
		var err error
		if files, err = c.filesAt(launch, launch.Resolve(named.Value)); err != nil {
			return append(problems, named.wrap(err))
		}
	}
	switch {
	case len(files) == 0:
		c.warnOfUnnamedFiles(launch)
		return problems
	case len(files) > 1:
		return append(problems, fmt.Errorf("etcd reads only one YAML file, but %d were given", len(files)))
	case named == nil && slices.ContainsFunc(c.settings, func(s setting) bool { return s.flag != "" && s.Text != "" }):
		return append(problems,
			errors.New("etcd ignores flags and variables beside its YAML file; give only the files that it uses"))
	}
	if named == nil && (launch.InContainer || len(launch.Args) > 0) {
		c.warn("%s is tested, but etcd reads it only if --config-file names it", files[0].Name)
	}
	keys, more := readKeys(files[0])
	c.settings = append(c.settings, keys...)
	c.hasFile = true
	return append(problems, more...)
}

// configName matches the usual names of etcd's YAML file, and of Bitnami's directory for it.
var configName = regexp.MustCompile(`/etcd[\w.-]*\.ya?ml$|/bitnami/etcd/conf$`)

// warnOfUnnamedFiles warns of a mounted YAML file that no setting names. The scripts of some images, such as Bitnami's,
// give it to etcd, which then ignores all variables.
func (c *config) warnOfUnnamedFiles(launch forms.Launch) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(launch.Mounted)), maps.Keys(launch.Unread))
	slices.Sort(names)
	for _, name := range names {
		if configName.MatchString(name) {
			c.warn("the mounted file %q is not tested, because no setting names it; if the image gives it to etcd, "+
				"give only that file to --server-config", name)
		}
	}
}

// decide returns the fate of the setting at an index, or why the deployment cannot be tested with it.
func (c *config) decide(i int) (fate, error) {
	s := c.settings[i]
	var decided fate
	var err error
	switch s.form {
	case asFlag:
		decided, err = c.decideFlag(i)
	case asVariable:
		decided, err = c.decideVariable(s)
	case asKey:
		decided, err = c.decideKey(s)
	}
	if err != nil || decided.source != "" {
		return decided, err
	}

	decided, err = c.place(s)
	decided.read = true
	if s.Unknown == "" {
		return decided, errors.Join(err, c.checkValue(s))
	}
	if decided.source == history.FromFile {
		return decided, fmt.Errorf("its value comes from %s; write it out", s.Unknown)
	}
	return decided, err
}

// decideFlag handles a flag that etcd would not act on. It returns the zero fate for any other, as do decideVariable
// and decideKey.
func (c *config) decideFlag(i int) (fate, error) {
	s := c.settings[i]
	lacking := c.lacking(s)
	if j := slices.IndexFunc(lacking, release.allFlagsKnown); j >= 0 {
		return fate{}, fmt.Errorf("etcd %s has no such flag, and does not start with it%s", lacking[j].name, hint(s))
	}
	switch {
	case s.flag == "" && (deploy.MayNamePlace(s.name, s.Text) || s.Unknown != ""):
		return fate{}, deploy.ErrUnknown
	case s.flag == "":
		return fate{source: history.FromFile, unverified: true}, nil
	case len(lacking) > 0 && dropped.Has(s.flag): // members would not get it, so they could not judge it
		return fate{}, fmt.Errorf("etcd %s has no such flag, as far as sunder knows", lacking[0].name)
	case s.kind() == obsoleteKind:
		return leftOut("etcd ignores it"), nil
	case s.flag == "config-file":
		return fate{source: history.FromSunder, reason: deploy.ReasonPlace}, nil
	}

	reason := ""
	if c.hasFile {
		reason = besideFile
	} else if slices.ContainsFunc(c.settings[i+1:], func(later setting) bool { return later.flag == s.flag }) {
		reason = "a later flag overrides it"
	}
	if reason == "" {
		return fate{}, nil
	}
	if s.Unknown != "" {
		return leftOut(reason), nil
	}
	return leftOut(reason), errors.Join(s.checkType(), c.checkParsed(s)) // etcd parses it all the same
}

const besideFile = "etcd ignores flags and variables beside its YAML file"

func (c *config) decideVariable(s setting) (fate, error) {
	isFlag := func(other setting) bool { return other.form == asFlag && other.flag == s.flag }
	switch {
	case deploy.ConfiguresRuntime(s.name) && s.Unknown == "" && s.Text != "":
		return fate{source: history.FromFile, unverified: s.name == "GOMEMLIMIT"}, nil
	case deploy.ConfiguresRuntime(s.name):
		return leftOut("the files do not have its value"), nil
	case s.flag == "" && s.referenced:
		return leftOut("only the command or another variable uses it"), nil
	case s.flag == "" && misspelt(s.name) != "" && s.Text != "":
		return fate{}, fmt.Errorf("etcd would ignore it, because it has no such setting%s", hint(s))
	case s.flag == "":
		return leftOut("it is no setting of etcd"), nil
	case s.flag == "config-file":
		return fate{source: history.FromSunder, reason: deploy.ReasonPlace}, nil
	case c.hasFile:
		return leftOut(besideFile), nil
	case slices.ContainsFunc(c.settings, isFlag):
		return fate{}, fmt.Errorf("the command has --%s too, and etcd does not start with both; remove one", s.flag)
	case s.Text == "" && s.Unknown == "":
		return leftOut("it is empty"), nil
	case s.kind() == obsoleteKind:
		return leftOut("etcd ignores it"), nil
	}
	if ignored, ok := c.ignoredByAll(s); ok {
		return ignored, nil
	}
	if placed, _ := c.place(s); s.external && placed.source == history.FromFile {
		c.warn("%s is not tested, because its value comes from %s", s.name, s.Unknown)
		c.incomplete = true
		return leftOut("the files do not have its value"), nil
	}
	return fate{}, nil
}

func (c *config) decideKey(s setting) (fate, error) {
	isSection := slices.Contains([]string{clientSecurity, peerSecurity, "socket-options"}, s.name)
	ofSomeVersion := false
	for minor := oldest; minor <= newest; minor++ {
		ofSomeVersion = ofSomeVersion || s.knownTo(version{minor: minor})
	}
	switch {
	case isSection && s.typed != nil:
		return fate{}, errors.New("expected a section with keys")
	case s.name == peerSecurity && slices.ContainsFunc(c.releases, func(r release) bool { return r.minor >= 6 }):
		return fate{}, errors.New("etcd 3.6 and later do not start if this section is empty; remove it")
	case s.typed == nil, s.typed == "" && !ofSomeVersion:
		return leftOut("it is empty"), nil
	case !ofSomeVersion && (dropped.Has(s.name) || leftovers.Has(s.name)):
		return leftOut("etcd's file has no such key"), nil
	case !ofSomeVersion:
		return fate{}, fmt.Errorf("etcd %s has no such setting, and would ignore it%s", c.releases[0].name, hint(s))
	}
	ignored, _ := c.ignoredByAll(s)
	return ignored, nil
}

// lacking returns the releases that do not have a setting.
func (c *config) lacking(s setting) []release {
	return slices.DeleteFunc(slices.Clone(c.releases), func(r release) bool { return s.knownTo(r.version) })
}

// ignoredByAll returns the fate of a key or variable if only other versions than the tested ones have it. It warns
// if any tested version ignores it, as after an upgrade that silently loses a setting.
func (c *config) ignoredByAll(s setting) (_ fate, ok bool) {
	lacking := c.lacking(s)
	for _, r := range lacking {
		if !leftovers.Has(s.flag) && !dropped.Has(s.flag) {
			c.warn("etcd %s ignores %s, because it has no such setting%s", r.name, s.name, successor(s))
		}
	}
	if len(lacking) < len(c.releases) {
		return fate{}, false
	}
	return leftOut("this version of etcd ignores it"), true
}

// leftovers are in many files of versions that ignore them. They deserve no warning.
var leftovers = deploy.Filter{"enable-v2", "debug", "log-package-levels", "raft-*-timeout"}

// place returns the fate of a setting that etcd acts on.
func (c *config) place(s setting) (fate, error) {
	isOn := s.kind() == boolKind && isTrue(s.Text)
	replaced := func(reason string) (fate, error) { return fate{source: history.FromSunder, reason: reason}, nil }
	switch _, isCertificate := certificateFiles[strings.TrimPrefix(s.flag, "peer-")]; {
	case s.flag == "proxy" && s.Text != "off", s.flag == "force-new-cluster" && isOn:
		return fate{}, errors.New("a member with this setting does not join the others")
	case s.flag == "version" && isOn:
		return fate{}, errors.New("etcd would print its version and exit")
	case !c.auth && slices.Contains(authSettings, s.flag) && s.Text != "":
		return fate{}, errNeedsAuth
	case isCertificate && s.Text == "":
		return leftOut("it is empty"), nil
	case isCertificate, s.flag == "auth-token" && (s.external || strings.HasPrefix(s.Text, "jwt")):
		return replaced(deploy.ReasonSecret)
	case s.flag == "logger", s.flag == "log-outputs", s.flag == "log-level" && s.Text != "debug" && s.Text != "info":
		return replaced(deploy.ReasonLogs) // elections are logged at the level info
	case placedSettings.Has(s.flag):
		return replaced(deploy.ReasonPlace)
	case logFormats.Has(s.flag):
		return leftOut(deploy.ReasonLogs), nil
	case dropped.Has(s.flag):
		return leftOut(deploy.ReasonOutside), nil
	}
	unread := slices.ContainsFunc(c.releases, func(r release) bool { return !r.wasRead() })
	return fate{source: history.FromFile, unverified: unread || isOn && strings.HasSuffix(s.flag, "memory-mlock")}, nil
}

// misspelt returns the flag whose name, or whose variable's or key's name, is nearly the given one, or "".
func misspelt(name string) string {
	const shortest = 8 // a short name is near many others
	name = strings.TrimPrefix(strings.ReplaceAll(deploy.Fold(name), "_", "-"), "etcd-")
	for _, flag := range slices.Sorted(maps.Keys(knownFlags)) {
		distance := levenshtein.ComputeDistance(name, flag)
		if knownFlags[flag].kind != obsoleteKind && flag != "version" && len(flag) >= shortest && distance <= 2 {
			return flag
		}
	}
	return ""
}

// hint continues an error about a setting that a version does not have.
func hint(s setting) string {
	if next := successor(s); next != "" {
		return next
	}
	switch near := misspelt(s.name); {
	case s.flag != "" || near == "":
		return "; check its spelling, and the version in --target"
	case s.form == asVariable:
		return "; did you mean " + variableOf(near) + "?"
	case s.form == asKey:
		return "; did you mean " + keyOf(near) + "?"
	default:
		return "; did you mean --" + near + "?"
	}
}

// successor continues a sentence with what has replaced an experimental setting, or returns "".
func successor(s setting) string {
	if gate := gatesByFlag[s.flag]; gate != "" {
		return "; from 3.6 on, use the feature gate " + gate
	}
	stable, isExperimental := strings.CutPrefix(s.flag, "experimental-")
	if _, ok := knownFlags[stable]; ok && isExperimental {
		return "; newer versions call it " + stable
	}
	return ""
}

func (c *config) warn(format string, args ...any) {
	c.warnings = append(c.warnings, fmt.Sprintf(format, args...))
}

// find returns the setting that etcd would act on for a flag.
func (c *config) find(flag string) (setting, bool) {
	i := slices.IndexFunc(c.settings, func(s setting) bool { return s.read && s.flag == flag })
	if i < 0 {
		return setting{}, false
	}
	return c.settings[i], true
}

// text returns the text of that setting, or "".
func (c *config) text(flag string) string {
	s, _ := c.find(flag)
	return s.Text
}
