package etcd

import (
	"bytes"
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

// This file gives a user's deployment to the members, and reports what they got.

// The files that members get from sunder, besides certificates.
const (
	configFile = "etcd.yaml"
	jwtKeyFile = "jwt.pem"
)

// certificateFiles maps the settings that name certificates and keys to the files that replace them.
var certificateFiles = map[string]string{
	"cert-file": deploy.CertFile, "key-file": deploy.KeyFile, "trusted-ca-file": deploy.CAFile,
	"client-cert-file": deploy.CertFile, "client-key-file": deploy.KeyFile,
}

// own returns the flags and values that sunder sets for a member. placed has those that follow from its placement.
func (c *config) own(placed [][2]string, dataDir string) [][2]string {
	own := append(slices.Clone(placed), [2]string{"log-outputs", "stderr"})
	for _, s := range c.settings {
		if file := certificateFiles[strings.TrimPrefix(s.flag, "peer-")]; file != "" && s.source == history.FromSunder {
			own = append(own, [2]string{s.flag, dataDir + "/" + file})
		}
	}
	if s, ok := c.find("log-level"); !ok || s.source != history.FromFile {
		own = append(own, [2]string{"log-level", "info"})
	}
	if _, ok := c.find("bcrypt-cost"); c.auth && !ok {
		own = append(own, [2]string{"bcrypt-cost", strconv.Itoa(leastBcryptCost)})
	}
	if c.jwtKey != "" {
		token := "jwt,sign-method=ES256,priv-key=" + dataDir + "/" + jwtKeyFile
		for option := range strings.SplitSeq(c.text("auth-token"), ",") {
			if ttl, ok := strings.CutPrefix(option, "ttl="); ok && durationKind.check(ttl) == nil {
				token += "," + option
			}
		}
		own = append(own, [2]string{"auth-token", token})
	}
	return own
}

// apply adds the deployment to the specification of a member, whose Files must not be nil.
func (c *config) apply(spec *node.Spec, placed [][2]string) {
	file := deploy.Tree{}
	for _, s := range c.settings {
		switch {
		case s.source != history.FromFile:
		case s.form == asKey:
			file.Add(s.name, s.typed)
		case s.form == asVariable:
			spec.Env = append(spec.Env, s.name+"="+s.Text)
		case s.words != nil:
			spec.Command = append(spec.Command, s.words...)
		default:
			spec.Command = append(spec.Command, "--"+s.name+"="+s.Text)
		}
	}
	for _, pair := range c.own(placed, spec.DataDir) {
		switch flag, text := pair[0], pair[1]; {
		case !c.hasFile:
			spec.Command = append(spec.Command, "--"+flag+"="+text)
		case knownFlags[flag].kind == listKind:
			file.Add(keyOf(flag), []string{text})
		case knownFlags[flag].kind == uintKind:
			file.Add(keyOf(flag), json.Number(text))
		default:
			file.Add(keyOf(flag), text)
		}
	}

	if c.hasFile {
		text, _ := json.MarshalIndent(file, "", "  ") // it was read as JSON, and YAML includes that
		spec.Files[configFile] = string(text)
		spec.Command = append(spec.Command, "--config-file="+spec.DataDir+"/"+configFile)
	}
	if c.jwtKey != "" {
		spec.Files[jwtKeyFile] = c.jwtKey
	}
	spec.Unset = []string{envPrefix + "*"}
}

// names returns the names that the settings of some flags or keys list.
func (c *config) names(settings ...string) (names []string) {
	for _, name := range settings {
		for _, s := range c.settings {
			if s.read && s.Text != "" && (s.flag == name || s.name == name) {
				names = append(names, strings.Split(s.Text, ",")...)
			}
		}
	}
	return names
}

// listedName is the name under which a setting is reported. A variable that etcd knows has that of its flag.
func (s setting) listedName() string {
	if s.form == asVariable && s.flag != "" {
		return s.flag
	}
	return s.name
}

// listedValue is the reported value of a setting that members get.
func (s setting) listedValue() string {
	if list, ok := s.typed.([]any); ok {
		return "[" + flagText(list, listKind) + "]"
	}
	if d, err := time.ParseDuration(s.Text); err == nil && s.form == asKey && s.kind() == durationKind {
		return d.String()
	}
	return s.Text
}

// Settings implements [target.SettingsReporter].
func (t *Target) Settings() (all []history.Setting) {
	c := t.config
	if c == nil {
		return nil
	}
	placed := t.placed(anyPlacement)
	own := map[string]string{} // by flag
	for _, pair := range c.own(placed, anyPlacement.DataDir) {
		flag := pair[0]
		if !slices.Contains(placed, pair) { // those differ between members
			own[flag] = pair[1]
		}
		if _, given := c.find(flag); !given {
			all = append(all, history.Setting{Name: flag, Value: own[flag], Source: history.FromSunder})
		}
	}
	for _, s := range c.settings {
		listed := history.Setting{Name: s.listedName(), Source: s.source, Reason: s.reason, Unverified: s.unverified}
		switch s.source {
		case history.FromFile:
			listed.Value = foreign.Clip(s.listedValue(), deploy.MaxValue)
		case history.FromSunder:
			listed.Value = own[s.flag]
		}
		all = append(all, listed)
	}
	for _, o := range c.leftOut {
		all = append(all, history.Setting{Name: o.Name, Source: history.Removed, Reason: o.Reason})
	}
	slices.SortStableFunc(all, func(a, b history.Setting) int { return cmp.Compare(a.Name, b.Name) })
	return slices.Compact(all)
}

// anyPlacement serves to find the settings that all members share.
var anyPlacement = node.Placement{Node: "n1", DataDir: "DATA", Members: []node.Member{{Name: "n1"}}}

// setting returns the value that the user gave the setting of a flag, in any form, or "".
func (t *Target) setting(name string) string {
	if t.config != nil {
		s, _ := t.config.find(name)
		if n, err := strconv.ParseInt(s.Text, 0, 64); err == nil && s.kind() != textKind && s.kind() != boolKind {
			return strconv.FormatInt(n, 10) // a flag may be octal or hexadecimal
		}
		return s.Text
	}
	for _, f := range slices.Backward(deploy.ParseFlags(t.Flags)) {
		if f.Name == name {
			return f.Value
		}
	}
	return t.inherited(name)
}

// flagError matches what Go's flag package and runtime print about a bad argument or variable.
var flagError = regexp.MustCompile(`^(flag provided but not defined: |flag needs an argument: |bad flag syntax: |` +
	`invalid (boolean )?value .* for |invalid boolean flag |fatal error: malformed GOMEMLIMIT)`)

// dataError matches the failures of a start that are about the member's data.
var dataError = regexp.MustCompile(`bootstrapped|member/(wal|snap)`)

// ParseRejection implements [target.RejectionParser]. Without a user's deployment, a rejection is sunder's mistake.
func (t *Target) ParseRejection(line []byte) (reason string, ok bool) {
	if t.config == nil {
		return "", false
	}
	if !bytes.HasPrefix(line, []byte("{")) {
		return string(line), flagError.Match(line)
	}
	var decoded struct{ Msg, Error string }
	if !bytes.Contains(line, []byte("failed")) || json.Unmarshal(line, &decoded) != nil {
		return "", false
	}
	// etcd reports every error of its start as a failed discovery.
	rejected := decoded.Msg == "failed to verify flags" || decoded.Msg == "discovery failed"
	return decoded.Error, rejected && !deploy.IsMachineError(decoded.Error) && !dataError.MatchString(decoded.Error)
}
