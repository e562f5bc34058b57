package forms

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"

	"github.com/coreos/go-systemd/v22/unit"

	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// commentLine matches comments, which systemd also skips between continued lines.
var commentLine = regexp.MustCompile(`(?m)^[ \t]*[#;].*\n?`)

// unit reads a systemd unit or one of its drop-ins. An empty value resets an option.
func (r *reader) unit(path, text string) {
	options, err := unit.DeserializeOptions(strings.NewReader(commentLine.ReplaceAllString(text, "")))
	if err != nil { // it may quote a line
		r.problem("%s: expected a systemd unit: [Section] and Name=value, in lines of less than %d bytes",
			path, unit.SYSTEMD_LINE_MAX)
		return
	}
	for _, o := range options {
		switch {
		case o.Section != "Service":
		case o.Name == "ExecStart":
			r.setCommand(path, r.split(path+": ExecStart", strings.TrimLeft(o.Value, "-+!")))
		case o.Name == "EnvironmentFile" && o.Value == "":
			r.envFiles = nil
		case o.Name == "EnvironmentFile":
			r.envFiles = append(r.envFiles, strings.NewReplacer("%p", "etcd", "%N", "etcd").Replace(o.Value))
		case o.Name == "Environment" && o.Value == "":
			clear(r.variables)
		case o.Name == "Environment":
			for _, word := range r.split(path+": Environment", o.Value) {
				if name, value, ok := strings.Cut(word, "="); ok {
					r.variables[name] = variable{value, path}
				} else {
					r.problem("%s: Environment: expected NAME=VALUE", path)
				}
			}
		case strings.HasPrefix(o.Name, "--"):
			r.problem("%s: systemd would ignore a flag, because the line before it does not end with a backslash", path)
		}
	}
}

// namedEnvFiles reads the environment files that a unit names, unless the user gave some in their place.
func (r *reader) namedEnvFiles(given int) {
	if given > 0 {
		if given < len(r.envFiles) {
			r.warn("the unit names %d environment files, but only the %d that you gave are read", len(r.envFiles), given)
		}
		return
	}
	for _, name := range r.envFiles {
		path, optional := strings.CutPrefix(name, "-")
		switch text, err := yamlfile.ReadText(path); {
		case err == nil:
			r.warn("the unit's EnvironmentFile %s was read from this machine", path)
			r.environment(path, text)
		case optional && errors.Is(err, fs.ErrNotExist):
			r.warn("the unit's EnvironmentFile %s is not on this machine; add a copy with --server-config", path)
		default:
			r.problem("EnvironmentFile: %w; add a copy with another --server-config", err)
		}
	}
}

func (r *reader) warn(format string, args ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...))
}
