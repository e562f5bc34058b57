package etcd

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

// deployment says how members are secured and configured. The zero value has no TLS, authentication or file.
type deployment struct {
	config             *config
	clientTLS, peerTLS bool
	authority          *deploy.Authority // nil without TLS
	credentials        deploy.Credentials
	access             target.Access
}

// These settings have no effect without authentication, and without TLS. The latter may also begin with "peer-".
var (
	authSettings = []string{"auth-token", "auth-token-ttl", "bcrypt-cost"}
	tlsSettings  = []string{
		"auto-tls", "cert-allowed-cn", "cert-allowed-hostname", "cipher-suites", "client-cert-allowed-hostname",
		"client-cert-auth", "client-crl-file", "crl-file", "tls-max-version", "tls-min-version",
	}
)

// leastBcryptCost keeps logins cheap, because clients log in again after every restart.
const leastBcryptCost = 4

var errNeedsAuth = errors.New("etcd would ignore it, because authentication is off; add --auth")

// deploy applies the options. The target's versions must be set.
func (t *Target) deploy(o deploy.Options) (err error) {
	var inherited bool
	t.credentials, inherited, err = deploy.Inherited()
	if err == nil && !inherited {
		err = t.secure(o)
	}
	if err != nil {
		return err
	}
	t.access, err = t.credentials.Access(rootUser)
	return err
}

// secure reads the configuration, and makes the certificates and the password.
func (t *Target) secure(o deploy.Options) (err error) {
	if err := errors.Join(o.Check(), checkPlacement(t.Flags), t.checkFlags(o)); err != nil {
		return err
	}
	t.clientTLS, t.peerTLS = o.TLS, o.TLS
	commonNames, hostNames := []string(nil), []string(nil)
	if len(o.Files) > 0 {
		if t.config, err = readConfig(o.Files, append([]string{t.Version}, t.Others...), o.Auth); err != nil {
			return deploy.Refuse(err, t.config.warnings)
		}
		t.clientTLS, t.peerTLS = t.config.secures(""), t.config.secures("peer-")
		commonNames = t.config.names("peer-cert-allowed-cn", clientSecurity+".allowed-cn")
		hostNames = t.config.names("peer-cert-allowed-hostname", "client-cert-allowed-hostname")
	}
	if t.clientTLS || t.peerTLS {
		suites := t.setting("cipher-suites")
		t.authority = deploy.NewAuthority(append(commonNames, "sunder")[0], hostNames...)
		t.authority.CipherSuites = []string{suites}
	}
	if t.clientTLS {
		t.credentials.Files = t.authority.Files("")
	}
	if o.Auth {
		t.credentials.Secret = deploy.NewSecret()
	}
	return nil
}

// checkFlags refuses the target flags that members would ignore.
func (t *Target) checkFlags(o deploy.Options) error {
	var problems []error
	for _, flag := range deploy.ParseFlags(t.Flags) {
		name := flag.Name
		_, certificate := certificateFiles[strings.TrimPrefix(name, "peer-")]
		var err error
		switch {
		case len(o.Files) > 0:
			err = errors.New("--server-config decides all settings, and etcd ignores flags beside a configuration file; " +
				"add the setting to your files")
		case certificate:
			err = errors.New("your certificates do not fit the addresses of the run; use --tls, which makes its own")
		case !o.TLS && slices.Contains(tlsSettings, strings.TrimPrefix(name, "peer-")):
			err = errors.New("etcd would ignore it and serve plain HTTP; add --tls")
		case !o.Auth && slices.Contains(authSettings, name):
			err = errNeedsAuth
		}
		if err != nil {
			problems = append(problems, fmt.Errorf("--target-flag %s: %w", name, err))
		}
	}
	return deploy.Join(problems)
}

// ClientEnv returns the environment in which a client process can call the members.
func (t *Target) ClientEnv() []string { return t.credentials.Env() }

// SetAccess implements [target.Attachable].
func (t *Target) SetAccess(a target.Access) { t.access = a }

func scheme(secure bool) string {
	if secure {
		return "https://"
	}
	return "http://"
}

func (t *Target) peerURL(m node.Member) string { return scheme(t.peerTLS) + m.Addr[portPeer] }

// deployed completes the specification of a member whose command has only the program so far.
func (t *Target) deployed(spec node.Spec, p node.Placement) node.Spec {
	spec.Files = map[string]string{}
	if t.authority != nil {
		host, _, _ := net.SplitHostPort(self(p).Addr[portPeer]) // a fleet's addresses are well-formed
		maps.Copy(spec.Files, t.authority.Files(host))
	}
	if t.config != nil {
		t.config.apply(&spec, t.placed(p))
	} else {
		spec.Command = slices.Concat(spec.Command, t.flags(p), t.securityFlags(p.DataDir), t.Flags)
		spec.Unset = notInherited(spec.Command).Variables(envPrefix)
	}
	if len(spec.Files) == 0 {
		spec.Files = nil
	}
	return spec
}

// securityFlags returns the flags for --tls and --auth.
func (t *Target) securityFlags(dataDir string) (flags []string) {
	for _, prefix := range []string{"--", "--peer-"} {
		if t.authority != nil {
			flags = append(flags, prefix+"cert-file="+dataDir+"/"+deploy.CertFile, prefix+"key-file="+dataDir+"/"+deploy.KeyFile,
				prefix+"trusted-ca-file="+dataDir+"/"+deploy.CAFile, prefix+"client-cert-auth")
		}
	}
	if t.credentials.Secret != "" {
		flags = append(flags, fmt.Sprintf("--bcrypt-cost=%d", leastBcryptCost))
	}
	return flags
}

// Defaults implements [target.DefaultsProvider]. The cluster has as many members as the user's initial-cluster names.
func (t *Target) Defaults() target.Defaults {
	if t.config == nil {
		return target.Defaults{}
	}
	return target.Defaults{Nodes: t.config.members()}
}
