package consul

import (
	"bytes"
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

// Settings implements [target.SettingsReporter].
func (t *Target) Settings() []history.Setting {
	if !t.ownFile {
		return nil
	}
	all := deploy.Compare(t.given, t.config("DATA"), func(path string) bool {
		return path == "encrypt" || strings.HasPrefix(path, "acl.tokens.")
	})
	for i := range all {
		s := &all[i]
		switch {
		case s.Source == history.FromFile:
			s.Unverified = s.Name != "server" // sunder has checked only the name and the type
		case t.given.Get(s.Name) != nil:
			s.Reason = t.reasonFor(s.Name)
			if s.Source == history.Removed && placed.Has(s.Name) {
				s.Source = history.FromSunder
			}
		}
	}
	for _, pair := range t.user.env {
		name, value, _ := strings.Cut(pair, "=")
		all = append(all, history.Setting{Name: name, Value: value, Source: history.FromFile, Unverified: true})
	}
	for _, o := range t.user.leftOut {
		all = append(all, history.Setting{Name: o.Name, Source: history.Removed, Reason: o.Reason})
	}
	slices.SortStableFunc(all, func(a, b history.Setting) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

var (
	// placed are the settings that [Target.Spec] gives each server on its command line.
	placed = deploy.Filter(strings.Fields(`bind_addr bootstrap_expect client_addr data_dir log_json node_id node_name ports
		retry_join`))
	// alone are the other settings about a server's place in its cluster.
	alone   = deploy.Filter{"*_datacenter", "addresses", "advertise_addr*", "bootstrap", "start_join"}
	secrets = deploy.Filter{"acl.tokens", "acl_*token", "encrypt", "*ca_file", "*ca_path", "*cert_file", "*key_file"}
)

// reasonFor says why servers do not get a setting as the user wrote it.
func (t *Target) reasonFor(path string) string {
	switch {
	case ignoresHTTPS(t.given, path):
		return "HTTPS is off"
	case overridden.Has(path):
		return "Consul ignores it"
	case strings.HasPrefix(path, "log_"):
		return deploy.ReasonLogs
	case secrets.Has(path):
		return deploy.ReasonSecret
	case placed.Has(path), alone.Has(path):
		return deploy.ReasonPlace
	}
	return deploy.ReasonOutside
}

// announcement matches the lines of a healthy agent that look like its errors.
var announcement = regexp.MustCompile(
	`^==> (Starting|Log data|Consul agent running|Caught signal|Gracefully|Newer Consul)`)

// dataError matches the failures of a start that are about the server's data.
var dataError = regexp.MustCompile(`(?i)bolt|corrupt|checksum|keyring|snapshots|server metadata|refusing to rejoin|` +
	`failed to (get|find|load|open|read)|\bWAL\b`)

// ParseRejection implements [target.RejectionParser]. Before an agent has a logger, it prints an error after an arrow,
// and each part of a multiple error after a star. Other settings are judged only as the server starts, which logs the
// error. Without a user's deployment, a rejection is sunder's mistake.
func (t *Target) ParseRejection(line []byte) (reason string, ok bool) {
	if t.ownFile && bytes.Contains(line, []byte(`"@message":"Error starting agent"`)) {
		var decoded struct{ Error string }
		if json.Unmarshal(line, &decoded) != nil {
			return "", false
		}
		return decoded.Error, !deploy.IsMachineError(decoded.Error) && !dataError.MatchString(decoded.Error)
	}
	isError := bytes.HasPrefix(line, []byte("==> ")) && !announcement.Match(line)
	isPart := bytes.HasPrefix(bytes.TrimSpace(line), []byte("* "))
	if !t.ownFile || !isError && !isPart {
		return "", false
	}
	reason = strings.TrimSpace(strings.TrimPrefix(string(line), "==> "))
	return reason, !deploy.IsMachineError(reason)
}
