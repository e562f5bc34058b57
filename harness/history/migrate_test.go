package history

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMigrate(t *testing.T) {
	n1 := []string{"n1"}
	for name, c := range map[string]struct {
		evidence       string
		recorded, want Impact
	}{
		"pause@leader":         {`{"paused":["n1"]}`, Impact{}, Impact{Paused: n1}},
		"unplug":               {``, Impact{}, Impact{Unplugged: n1}},
		"bitrot:bit":           {`{"rotten":["n1"]}`, Impact{}, Impact{Killed: n1, Erased: n1}},
		"disk-error:write@one": {`{"killed":["n1"]}`, Impact{}, Impact{Killed: n1, Unsynced: n1}},
		"crash":                {`{"killed":["n1"]}`, Impact{}, Impact{Killed: n1}},
		"gremlins":             {`{"bitten":["n1"]}`, Impact{}, Impact{}},
		"replace-config":       {``, Impact{}, Impact{}},
		"amnesia":              {``, Impact{Paused: n1}, Impact{Paused: n1}}, // the recorded impact overrides the name
	} {
		f := Fault{F: name, Impact: c.recorded}
		f.Evidence, f.Impact.Down, c.want.Down = json.RawMessage(c.evidence), n1, n1
		f.migrate()
		require.Equal(t, c.want, f.Impact, name)
	}
}
