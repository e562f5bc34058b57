package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fleet/docker"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
)

// hangingEngine points DOCKER_HOST at a socket that accepts connections and never answers.
func hangingEngine(t *testing.T) {
	dir, err := os.MkdirTemp("", "engine") // not t.TempDir: the path of a socket must be short
	require.NoError(t, err)
	socket := filepath.Join(dir, "docker.sock")
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "unix", socket)
	require.NoError(t, err)
	var serving sync.WaitGroup
	serving.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			serving.Go(func() {
				defer conn.Close()
				_, _ = io.Copy(io.Discard, conn) // until the client gives up
			})
		}
	})
	t.Cleanup(func() {
		require.NoError(t, errors.Join(l.Close(), os.RemoveAll(dir)))
		serving.Wait()
	})
	t.Setenv("DOCKER_HOST", "unix://"+socket)
}

// examinedBy returns a fleet entry whose doctor checks call examine.
func examinedBy(examine func() []provider.Prerequisite) provider.Entry {
	e := Default().Fleets["local"]
	e.New = func(*flag.FlagSet) provider.Options { return availability{} }
	e.Examine = func(context.Context, provider.Examination) []provider.Prerequisite { return examine() }
	return e
}

func doctorOf(t *testing.T, fleets map[string]provider.Entry, args ...string) (code int, stdout, stderr string) {
	c := Default()
	c.Fleets = fleets
	var out, err bytes.Buffer
	code = Execute(t.Context(), c, append([]string{"doctor"}, args...), &out, &err)
	return code, out.String(), err.String()
}

func TestDoctorWithChecksThatHang(t *testing.T) {
	hangingEngine(t)
	fleets := map[string]provider.Entry{
		"docker": docker.Entry(),
		"quick":  examinedBy(func() []provider.Prerequisite { return []provider.Prerequisite{{What: "quick", Has: "all"}} }),
	}
	code, stdout, _ := doctorOf(t, fleets, "--timeout", "50ms")
	require.Equal(t, child.Valid, code)
	require.Regexp(t, `(?m)^\?    (engine|docker) .* in time\nok   quick +all\n.*--timeout allows more time`, stdout)
	require.NotRegexp(t, `(?m)^no `, stdout)

	fleets["stuck"] = examinedBy(func() []provider.Prerequisite { // it ignores its context
		<-t.Context().Done()
		return nil
	})
	code, stdout, _ = doctorOf(t, fleets, "--timeout", "50ms", "--format", "json")
	require.Equal(t, child.Valid, code)
	var found []map[string]string
	require.NoError(t, json.Unmarshal([]byte(stdout), &found))
	require.Equal(t, []map[string]string{
		{"what": "quick", "has": "all"},
		{"what": "stuck", "unknown": "the checks of this fleet did not finish in time"},
	}, found[2:])
}

func TestDoctorsExitCodes(t *testing.T) {
	code, _, stderr := doctorOf(t, Default().Fleets, "--timeout", "0s")
	require.Equal(t, child.Usage, code, stderr)
	code, _, stderr = doctorOf(t, map[string]provider.Entry{
		"broken": examinedBy(func() []provider.Prerequisite { panic("planted") }),
	}, "--timeout", "1m")
	require.Equal(t, child.Error, code)
	require.Contains(t, stderr, "the checks of fleet broken crashed: planted")
}

// availability is a fleet that only says whether it is available.
type availability struct {
	provider.Options
	err error
}

func (a availability) Available(context.Context, provider.Config) error { return a.err }

func TestAFleetWhoseCheckTimesOutIsNotRuledOut(t *testing.T) {
	hangingEngine(t)
	options := map[string]provider.Options{
		"missing": availability{err: errors.New("not allowed")},
		"docker":  docker.Entry().New(flag.NewFlagSet("", flag.ContinueOnError)),
		"other":   availability{},
	}
	p := &spec.Plan{Test: &harness.Test{}, Fleets: []string{"missing", "docker", "other"}}
	require.NoError(t, p.Settle(t.Context(), options, 50*time.Millisecond))
	require.Equal(t, "docker", p.Test.About.Fleet)
	require.Equal(t, "missing is not available: not allowed; the check of docker timed out, so it is tried anyway", p.Why)
}
