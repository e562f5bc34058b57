package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheckJobs(t *testing.T) {
	hosts := filepath.Join(t.TempDir(), "hosts.yaml") // planning a run connects to none of them
	text := "hosts: [{host: a.invalid}, {host: b.invalid}, {host: c.invalid}]"
	require.NoError(t, os.WriteFile(hosts, []byte(text), 0o644))
	ssh := []string{"--hosts=" + hosts}

	for name, c := range map[string]struct {
		args        []string
		jobs, cores int
		given       bool
		hint, err   string
	}{
		"a small machine":  {jobs: 1, cores: 3},
		"a large machine":  {jobs: 1, cores: 17, hint: "This machine has 17 cores for sunder, enough for --jobs 8.\n"},
		"the user's value": {jobs: 1, cores: 16, given: true},
		"one job on hosts": {args: ssh, jobs: 1, cores: 16},
		"two on hosts":     {args: ssh, jobs: 2, cores: 16, given: true, err: "the fleet ssh hold only one"},
	} {
		t.Run(name, func(t *testing.T) {
			f := searchFlags{Catalogue: Default(), jobs: c.jobs}
			hint, err := f.checkJobs(c.args, c.given, c.cores)
			if c.err != "" {
				require.ErrorContains(t, err, c.err)
				return
			}
			require.NoError(t, err)
			require.Equal(t, c.hint, hint)
		})
	}
}
