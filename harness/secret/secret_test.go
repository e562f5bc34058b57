package secret

import (
	"fmt"
	"io/fs"
	"testing"

	"github.com/stretchr/testify/require"
)

// forget makes a test begin and end without secrets.
func forget(t *testing.T) {
	t.Helper()
	known.masker.Store(nil)
	t.Cleanup(func() { known.masker.Store(nil) })
}

func TestIs(t *testing.T) {
	for _, c := range []struct {
		name, value string
		want        bool
	}{
		{"db-password", "hunter2", true},
		{"requirepass", "hunter2", true},
		{"masterauth", "hunter2", true},
		{"API_KEY", "k-123456", true},
		{"auth-token", "hunter2", true},
		{"dsn", "pg://u:pw9@h", true},
		{"dsn", "u:pw9@tcp(h)/db", true},
		{"url", "https://h/x?access_token=abc&b=1", true},
		{"hcl", `encrypt = "c2VjcmV0"`, true},
		{"hcl", `acl { tokens { agent = "x" } }`, true},
		{"DB_PASS_ADMIN", "hunter2", true},
		{"password", "{abc}", true},
		{"user", "root:hunter2", true},

		{"max-tokens", "1000", false},
		{"partition-key", "hash", false},
		{"auth", "basic", false},
		{"encryption", "aes", false},
		{"url", "http://h:8080/a@b", false},
		{"auth-token", "simple", false},
		{"auth-token-ttl", "3000", false},
		{"client-cert-auth", "true", false},
		{"key-file", "/etc/n1.pem", false},
		{"initial-cluster-token", "sunder", false},
		{"password", "", false},
		{"url", "https://auth.example:8443/x", false},
		{"hcl", `raft_logstore { backend="boltdb" }`, false},
	} {
		require.Equal(t, c.want, isSecret(c.name, c.value), "%s=%s", c.name, c.value)
	}
}

func TestRedact(t *testing.T) {
	forget(t)
	for text, want := range map[string]string{
		"GET /kv/{key}?token=abc&v=1":               "GET /kv/{key}?token=[secret]&v=1",
		`{"password":"a b","key":"r1"}`:             `{"password":"[secret]","key":"r1"}`,
		`{"msg":"bad {\"token\":\"abc\"}"}`:         `{"msg":"bad {\"token\":\"[secret]\"}"}`,
		"pg://u:a/b@h pg://u:a@b@h":                 "pg://u:[secret]@h pg://u:[secret]@h",
		"/v1?key=abc":                               "/v1?key=[secret]",
		`tokens = ["abc"]`:                          `tokens = ["[secret]"]`,
		"Authorization: Bearer abc":                 "Authorization: Bearer [secret]",
		`encrypt = "abc"`:                           `encrypt = "[secret]"`,
		"serve --token abc --a=b":                   "serve --token [secret] --a=b",
		"see https://user:abc@host/x":               "see https://user:[secret]@host/x",
		"https://0123456789abcdef0123@host":         "https://[secret]@host",
		`{"caller":"auth/simple_token.go:1220"}`:    `{"caller":"auth/simple_token.go:1220"}`,
		"--client-cert-auth --key-file=/k key=r1.0": "--client-cert-auth --key-file=/k key=r1.0",
		"token=${SUNDER_SECRET_TOKEN}":              "token=${SUNDER_SECRET_TOKEN}",
		"password: {{.Flags.pw}}":                   "password: {{.Flags.pw}}",
	} {
		require.Equal(t, want, Redact(text))
	}
	require.False(t, Any())
}

func TestEachValueGetsItsOwnPlaceholder(t *testing.T) {
	forget(t)
	t.Setenv("SUNDER_SECRET_DB_PASSWORD", "")
	t.Setenv("SUNDER_SECRET_DB_PASSWORD_2", "")
	for _, c := range [][2]string{
		{"first", "${SUNDER_SECRET_DB_PASSWORD}"},
		{"second", "${SUNDER_SECRET_DB_PASSWORD_2}"},
		{"first", "${SUNDER_SECRET_DB_PASSWORD}"},
	} {
		value, want := c[0], c[1]
		require.Equal(t, want, Hide("db-password", value))
		require.Equal(t, want, Hide("db-password", want))
		require.Equal(t, "no "+want, Mask("no "+value))
		revealed, err := Reveal(want)
		require.NoError(t, err)
		require.Equal(t, value, revealed)
	}

	_, err := Reveal("${SUNDER_SECRET_UNSET}")
	require.ErrorContains(t, err, "SUNDER_SECRET_UNSET")
}

func TestMask(t *testing.T) {
	forget(t)
	FindInArguments([]string{
		"--name=n1", "--requirepass", `a"b c&d/efg`, "--client-cert-auth", "--port=1", "DB_PASSWORD=secret",
		"-c", "serve --token leader", "URL=a://u:long-password@x",
	})
	for text, want := range map[string]string{
		`got a"b c&d/efg`:           "got [secret]",
		`{"msg":"a\"b c&d/efg"}`:    `{"msg":"[secret]"}`,
		"?p=a%22b+c%26d%2Fefg":      "?p=[secret]",
		"leader, but no leadership": "[secret], but no leadership",
		"xlong-passwordx":           "x[secret]x",
		"a secret and a [secret]":   "a [secret] and a [secret]",
		"n1 --port=1":               "n1 --port=1",
	} {
		require.Equal(t, want, Mask(text))
	}

	note := `{"role":"leader","why":"wrong password leader"}`
	require.JSONEq(t, `{"role":"leader","why":"wrong password [secret]"}`, string(MaskProse([]byte(note))))

	err := MaskError(fmt.Errorf("open long-password: %w", fs.ErrNotExist))
	require.EqualError(t, err, "open [secret]: file does not exist")
	require.ErrorIs(t, err, fs.ErrNotExist)
}

func TestFindInFile(t *testing.T) {
	forget(t)
	FindInFile("# token: unused\nrequirepass first\npassword: with space, too\nprivate_key: |\n  AAAA\n  BBBB\nport: 1\n")
	require.Equal(t, "[secret] [secret] [secret] unused port", Mask("first with space, too BBBB unused port"))
}
