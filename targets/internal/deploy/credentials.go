package deploy

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/target"
)

// serverName is in every certificate, so that clients can verify a member at a forwarded address too.
const serverName = "sunder.test"

// The files that [Authority.Files] returns.
const (
	CAFile   = "tls/ca.pem"
	CertFile = "tls/cert.pem"
	KeyFile  = "tls/key.pem"
)

// An Authority issues the certificates of one run. They differ only in their IP address.
type Authority struct {
	// CipherSuites has the lists of suites that the servers allow. If one needs RSA, certificates get such keys.
	CipherSuites []string

	commonName string
	names      []string
	key        *ecdsa.PrivateKey
	self       *x509.Certificate

	mu     sync.Mutex
	issued map[string]map[string]string // files, by host
}

// NewAuthority returns an authority whose certificates have a common name and further DNS names.
func NewAuthority(commonName string, names ...string) *Authority {
	a := &Authority{
		commonName: commonName, names: append(names, serverName), key: newKey(), issued: map[string]map[string]string{},
	}
	template := certificate("sunder's authority for one run")
	template.IsCA, template.BasicConstraintsValid, template.KeyUsage = true, true, x509.KeyUsageCertSign
	signed := must(x509.CreateCertificate(rand.Reader, template, template, a.key.Public(), a.key))
	a.self = must(x509.ParseCertificate(signed))
	return a
}

// certificate returns a template that stays valid under clock faults.
func certificate(commonName string) *x509.Certificate {
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: commonName}, NotBefore: time.Now().AddDate(-10, 0, 0),
		NotAfter: time.Now().AddDate(10, 0, 0), KeyUsage: x509.KeyUsageDigitalSignature,
	}
}

func newKey() *ecdsa.PrivateKey { return must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)) }

// leafKey returns a key that fits the cipher suites. ECDSA keys are much faster to make.
func (a *Authority) leafKey() crypto.Signer {
	for _, list := range a.CipherSuites {
		if strings.Contains(list, "_RSA_") && !strings.Contains(list, "_ECDSA_") {
			return must(rsa.GenerateKey(rand.Reader, 2048))
		}
	}
	return newKey()
}

// must is for operations on keys and templates that this package has made itself.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func encode(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

// NewKey returns a new ECDSA P-256 key, in PEM.
func NewKey() string { return encode("EC PRIVATE KEY", must(x509.MarshalECPrivateKey(newKey()))) }

// Files returns the certificate of an IP address, its key, and the authority's certificate. They are the same in every
// call. The host of clients is empty.
func (a *Authority) Files(host string) map[string]string {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.issued[host] == nil {
		key, template := a.leafKey(), certificate(a.commonName)
		template.DNSNames = a.names
		template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = []net.IP{ip}
		}
		a.issued[host] = map[string]string{
			CAFile:   encode("CERTIFICATE", a.self.Raw),
			CertFile: encode("CERTIFICATE", must(x509.CreateCertificate(rand.Reader, template, a.self, key.Public(), a.key))),
			KeyFile:  encode("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key))),
		}
	}
	return a.issued[host]
}

// Credentials are what clients need to call a cluster. The zero value is for one without TLS and authentication.
type Credentials struct {
	// Files are as from [Authority.Files], or nil without TLS.
	Files map[string]string `json:"files,omitempty"`
	// Secret is a password or a token, or empty without authentication.
	Secret string `json:"secret,omitempty"`
}

// NewSecret returns a random password in the form of a UUID, which Consul requires of tokens.
func NewSecret() string {
	var b [16]byte
	rand.Read(b[:])
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// Access returns the credentials in the form that clients use.
func (c Credentials) Access(user string) (target.Access, error) {
	access := target.Access{User: user, Secret: c.Secret}
	if c.Files == nil {
		return access, nil
	}
	own, err := tls.X509KeyPair([]byte(c.Files[CertFile]), []byte(c.Files[KeyFile]))
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(c.Files[CAFile])) {
		err = errors.Join(err, errors.New("the authority has no certificate"))
	}
	access.TLS = &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: roots, ServerName: serverName}
	return access, err
}

// credentialsEnv passes [Credentials] to a client process, which can read neither the controller's memory nor, in a
// container, its files.
const credentialsEnv = "SUNDER_CREDENTIALS"

// Env returns the environment in which [Inherited] finds the credentials.
func (c Credentials) Env() []string {
	return []string{credentialsEnv + "=" + string(must(json.Marshal(c)))}
}

// Inherited returns the credentials of a client process. It returns false in any other process.
func Inherited() (c Credentials, ok bool, err error) {
	text, ok := os.LookupEnv(credentialsEnv)
	if ok {
		if err = json.Unmarshal([]byte(text), &c); err != nil {
			err = fmt.Errorf("%s: %w", credentialsEnv, err)
		}
	}
	return c, ok, err
}
