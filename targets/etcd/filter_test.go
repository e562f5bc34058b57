package etcd

import (
	"crypto/rsa"
	"crypto/tls"
	"path"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

func TestMembersInheritOnlyHarmlessVariables(t *testing.T) {
	target, err := deployedWith(t, deploy.Options{}, "")
	require.NoError(t, err)
	for name, want := range map[string]bool{
		"ETCD_CONFIG_FILE": true, "ETCD_WAL_DIR": true, "ETCD_DISCOVERY_SRV": true, "ETCD_LISTEN_METRICS_URLS": true,
		"ETCD_ELECTION_TIMEOUT": true, "ETCD_LOG_LEVEL": false, "ETCD_UNSUPPORTED_ARCH": false, "GOGC": false,
	} {
		require.Equal(t, want, slices.ContainsFunc(target.Spec(placement()).Unset, func(pattern string) bool {
			matches, _ := path.Match(pattern, name)
			return matches
		}), name)
	}
	t.Setenv("ETCD_WAL_DIR", t.TempDir())
	t.Setenv("ETCD_UNSAFE_NO_FSYNC", "1")
	require.Regexp(t, "members: ETCD_WAL_DIR$", target.Warnings()[0])
	require.Equal(t, hazards[:1], target.Hazards(3))
}

func TestKeysFitTheCipherSuites(t *testing.T) {
	target, err := deployedWith(t, deploy.Options{TLS: true}, "", "--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")
	require.NoError(t, err)
	files := target.Spec(placement()).Files
	pair, err := tls.X509KeyPair([]byte(files[deploy.CertFile]), []byte(files[deploy.KeyFile]))
	require.NoError(t, err)
	require.IsType(t, &rsa.PrivateKey{}, pair.PrivateKey)
}
