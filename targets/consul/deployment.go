package consul

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

// configFile is what servers get with --server-config, --tls or --auth.
const configFile = "consul.json"

// deployment says how servers are secured and configured. The zero value has no TLS, ACLs or file.
type deployment struct {
	// given is the user's file, or what --tls and --auth stand for. It is nil without all three.
	given         deploy.Tree
	ownFile       bool
	user          userConfig // the rest of the user's deployment
	stockTimeouts bool
	fromFlags     flagSettings
	authority     *deploy.Authority // nil without TLS
	gossipKey     string            // replaces the user's
	credentials   deploy.Credentials
	access        target.Access
}

// deploy applies the options.
func (t *Target) deploy(o deploy.Options) (err error) {
	var inherited bool
	if t.credentials, inherited, err = deploy.Inherited(); err == nil && !inherited {
		err = t.secure(o)
	}
	if err != nil {
		return err
	}
	access, err := t.credentials.Access("")
	t.SetAccess(access)
	return err
}

// secure reads the configuration, and makes the certificates and the secrets.
func (t *Target) secure(o deploy.Options) (err error) {
	if err := o.Check(); err != nil {
		return err
	}
	if !o.TLS && slices.ContainsFunc(t.Flags, func(flag string) bool { return strings.Contains(flag, "https") }) {
		return errors.New("--target-flag: clients would ignore HTTPS and use plain HTTP; use --tls or --server-config")
	}
	t.ownFile = len(o.Files) > 0
	if t.ownFile {
		t.given, t.user, err = readDeployment(o.Files, append([]string{t.version}, t.Others...))
		if err == nil {
			err = checkConfig(t.given, o.Auth)
		}
		if err != nil {
			return deploy.Refuse(err, t.user.warnings)
		}
	}
	if o.TLS {
		t.given = t.given.With("ports.https", 1).With("encrypt", "any").With("tls.internal_rpc.verify_server_hostname", true).
			With("tls.defaults", map[string]any{
				"ca_file": "any", "cert_file": "any", "key_file": "any", "verify_incoming": true, "verify_outgoing": true,
			})
	}
	switch enabled := t.given.Text("acl.enabled") == "true"; {
	case o.Auth && !enabled:
		t.given = t.given.With("acl", map[string]any{"enabled": true, "default_policy": "deny"})
		fallthrough
	case enabled:
		t.credentials.Secret = deploy.NewSecret()
	}
	if slices.ContainsFunc(t.given.Paths(), func(path string) bool { return strings.HasSuffix(path, "cert_file") }) {
		name := "server." + cmp.Or(t.given.Text("datacenter"), "dc1") + "." +
			strings.TrimSuffix(cmp.Or(t.given.Text("domain"), "consul"), ".")
		t.authority = deploy.NewAuthority(name, name, cmp.Or(t.given.Text("server_name"), name))
		used := t.effective()
		for _, path := range used.Paths() {
			if strings.HasSuffix(path, "tls_cipher_suites") {
				t.authority.CipherSuites = append(t.authority.CipherSuites, used.Text(path))
			}
		}
	}
	if servesHTTPS(t.given) {
		t.credentials.Files = t.authority.Files("")
	}
	if t.given.Text("encrypt") != "" {
		t.gossipKey = base64.StdEncoding.EncodeToString([]byte(rand.Text() + rand.Text())[:32])
	}
	return nil
}

// ClientEnv returns the environment in which a client process can call the servers.
func (t *Target) ClientEnv() []string { return t.credentials.Env() }

// SetAccess implements [target.Attachable].
func (t *Target) SetAccess(a target.Access) { t.access, t.status = a, newHTTP(a) }

// needed are the settings that the workloads need, for a user's file that does not have them.
var needed = map[string]any{
	"session_ttl_min": "1s", "limits.http_max_conns_per_client": 2000, "limits.rpc_max_conns_per_client": 2000,
}

// config returns the content of a server's [configFile].
func (t *Target) config(dataDir string) deploy.Tree {
	used := withOwnFiles(t.given, dataDir)
	if t.ownFile {
		for path, value := range needed {
			if used.Get(path) == nil {
				used = used.With(path, value)
			}
		}
		used = used.With("disable_update_check", true)
	}
	if t.gossipKey != "" {
		used = used.With("encrypt", t.gossipKey)
		// Consul writes that file once, without a sync, and cannot start if it is empty. Only a cluster that is seconds
		// old loses it in a power failure.
		if used.Get("disable_keyring_file") == nil {
			used = used.With("disable_keyring_file", true)
		}
	}
	if secret := t.credentials.Secret; secret != "" {
		used = used.With("acl.tokens", map[string]any{"initial_management": secret, "agent": secret})
	}
	return used
}

// deployed completes the specification of a server at a host.
func (t *Target) deployed(spec node.Spec, host string) node.Spec {
	spec.Unset = notInherited
	if t.given != nil || len(t.fromFlags.files) > 0 {
		used := deploy.Tree{}
		overlay(used, t.config(spec.DataDir), false)
		for _, f := range t.user.flags {
			used = used.With(f.key, nil)
		}
		overlay(used, t.fromFlags.files, false)
		text, _ := json.MarshalIndent(used, "", "  ") // HCL has only what JSON has
		spec.Files = map[string]string{configFile: string(text)}
		spec.Command = append(spec.Command, "-config-file="+spec.DataDir+"/"+configFile)
	}
	if t.authority != nil {
		maps.Copy(spec.Files, t.authority.Files(host))
	}
	for _, f := range t.user.flags {
		spec.Command = append(spec.Command, f.argument)
	}
	spec.Command = append(spec.Command, t.passedFlags()...)
	spec.Env = append(spec.Env, t.user.env...)
	return spec
}

// effective returns the settings of a server from all sources, in Consul's order, without its placement.
func (t *Target) effective() deploy.Tree {
	var own deploy.Tree
	if !t.ownFile {
		own, _ = parseConfig(settings) // a constant
	}
	used := deploy.Tree{}
	for _, source := range []deploy.Tree{t.config("DATA"), t.fromFlags.files, own, t.fromFlags.hcl} {
		overlay(used, source, false)
	}
	return used
}

// Unchecked implements [target.UncheckedReporter].
func (t *Target) Unchecked() []string {
	if t.authority != nil {
		return []string{deploy.Encrypted}
	}
	return nil
}

// SetUp implements [target.Initializer]. With ACLs, it waits until the leader has created the management token.
func (t *Target) SetUp(ctx context.Context, members []node.Node) error {
	if t.credentials.Secret == "" {
		return nil
	}
	if err := wait.Retry(ctx, 100*time.Millisecond, func(ctx context.Context) error {
		return t.operate(ctx, http.MethodGet, members[0], "/v1/acl/token/self?consistent")
	}); err != nil {
		return fmt.Errorf("bootstrap the ACLs: %w", err)
	}
	return nil
}

// tokenHeader carries the token of a request.
const tokenHeader = "X-Consul-Token"

// A transport turns plain requests into those that a cluster's [target.Access] requires.
type transport struct {
	*http.Transport
	access target.Access
}

type tokenKey struct{}

// withToken makes requests with another token than that of the target.
func withToken(ctx context.Context, token string) context.Context {
	return context.WithValue(ctx, tokenKey{}, token)
}

func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if t.access != (target.Access{}) {
		r = r.Clone(r.Context())
	}
	if t.access.TLS != nil {
		r.URL.Scheme = "https"
	}
	if other, _ := r.Context().Value(tokenKey{}).(string); t.access.Secret != "" {
		r.Header.Set(tokenHeader, cmp.Or(other, t.access.Secret))
	}
	return t.Transport.RoundTrip(r)
}

// Defaults implements [target.DefaultsProvider]. The cluster has as many servers as the user's bootstrap_expect.
func (t *Target) Defaults() target.Defaults {
	nodes, _ := strconv.Atoi(t.given.Text("bootstrap_expect")) // 0 without the setting
	return target.Defaults{Nodes: nodes}
}
