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
		recorded, want Takes
	}{
		"pause@leader":         {`{"paused":["n1"]}`, Takes{}, Takes{Paused: n1}},
		"unplug":               {``, Takes{}, Takes{Unplugged: n1}},
		"bitrot:bit":           {`{"rotten":["n1"]}`, Takes{}, Takes{Killed: n1, Erased: n1}},
		"disk-error:write@one": {`{"killed":["n1"]}`, Takes{}, Takes{Killed: n1, Unsynced: n1}},
		"crash":                {`{"killed":["n1"]}`, Takes{}, Takes{Killed: n1}},
		"gremlins":             {`{"bitten":["n1"]}`, Takes{}, Takes{}},
		"replace-config":       {``, Takes{}, Takes{}},
		"amnesia":              {``, Takes{Paused: n1}, Takes{Paused: n1}}, // the recorded impact overrides the name
	} {
		f := Fault{F: name, Took: c.recorded}
		f.Evidence, f.Took.Down, c.want.Down = json.RawMessage(c.evidence), n1, n1
		f.migrate()
		require.Equal(t, c.want, f.Took, name)
	}
}
