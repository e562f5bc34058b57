//go:build unix

package docker

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/docker/docker/api/types/system"
	"github.com/stretchr/testify/require"
)

func TestPortsThatAreReportedLate(t *testing.T) {
	fake := newFakeEngine(t, system.Info{OperatingSystem: "Docker Desktop"})
	fake.on("POST /networks/create", object{"Id": "net"})
	fake.runAgents(t)
	answers := []any{nil, nil, object{}, object{"7001/tcp": nil}, object{"7001/tcp": []object{{"HostPort": ""}}}}
	var asked atomic.Int64
	fake.on("GET /containers/"+strings.Repeat("a0", 32)+"/json", func(string) any {
		var ports any = object{"7001/tcp": []object{{"HostPort": "40001"}}}
		if n := int(asked.Add(1)); n <= len(answers) {
			ports = answers[n-1]
		}
		return object{"State": object{}, "NetworkSettings": object{"Ports": ports}}
	})

	f := New(fake.connect(t), Config{Agent: "image"})
	defer func() { require.NoError(t, f.Close()) }()
	require.NoError(t, f.Plan(t.Context(), []string{"n1"}, []string{"client"}))
	require.Equal(t, "127.0.0.1:40001", f.pods["n1"].reach["client"])
}

func TestErrorsInAProgressStream(t *testing.T) {
	for last, want := range map[string]string{
		`{"errorDetail": {"message": "no space left"}}`: "no space left",
		`{"errorDetail": {"code": 500}}`:                "without a message",
		`{"error": "no space left"}`:                    "no space left",
	} {
		fake := newFakeEngine(t, nativeInfo(t))
		fake.on("POST /images/create", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			first := object{"id": "3f", "status": "Downloading", "progressDetail": object{"current": 1, "total": 4}}
			_ = json.NewEncoder(w).Encode(first) // the client reports a broken stream
			_, _ = w.Write([]byte(last))
		}))
		var reported []string
		err := fake.connect(t).pull(t.Context(), "localhost/store:1", func(line string) { reported = append(reported, line) })
		require.ErrorContains(t, err, want)
		require.Equal(t, []string{"3f Downloading 25 %"}, reported)
	}
}
