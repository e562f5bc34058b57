package harness

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestALaunchHasNoSecrets(t *testing.T) {
	for words, want := range map[string]string{
		"--name=n1|--data|/d|VERIFY=assert":  "--name=n1|--data|/d|VERIFY=assert",
		"--requirepass|hunter2|--port|1":     "--requirepass|[secret]|--port|1",
		"--client-cert-auth|--port=1":        "--client-cert-auth|--port=1",
		"DB_PASSWORD=hunter2|URL=a://u:h2@x": "DB_PASSWORD=[secret]|URL=[secret]",
		`-hcl=encrypt = "hunter2"`:           "-hcl=[secret]",
		"-c|serve --token hunter2 --a=b":     "-c|[secret]",
	} {
		require.Equal(t, want, strings.Join(withoutSecrets(strings.Split(words, "|")), "|"))
	}
}
