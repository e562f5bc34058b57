package target_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// The edition with bugs has the edits of all planted bugs, and only that edition lets a run enable one.
func TestBugsAreAnEdition(t *testing.T) {
	edit := programs.Edit{Module: "example.com/store", File: "store.go", Old: "right", New: "wrong"}
	entry := target.Entry{
		Recipe: func(version string) programs.Recipe { return programs.Recipe{Name: "store", Version: version} },
		Bugs:   []target.Bug{{Name: "forget", Edits: []programs.Edit{edit}}, {Name: "repeat", Edits: []programs.Edit{edit}}},
	}
	require.Equal(t, "v1.0.0", entry.Built("v1.0.0", nil))
	buggy := entry.Built("v1.0.0", []string{"forget"})
	require.Equal(t, buggy, entry.Built(buggy, []string{"forget"}), "it has them already")

	require.Empty(t, entry.Source("v1.0.0").Edits)
	recipe := entry.Source(buggy)
	require.Equal(t, "v1.0.0", recipe.Version)
	require.Equal(t, buggy, recipe.Called())
	require.Equal(t, []programs.Edit{edit, edit}, recipe.Edits)

	entry.Bugs = nil
	require.Error(t, entry.Source(buggy).Check(), "there is no such edition of a program without bugs")
}

func TestRaceIsAnEdition(t *testing.T) {
	entry := target.Entry{
		Recipe: func(version string) programs.Recipe { return programs.Recipe{Name: "store", Version: version} },
		Bugs:   []target.Bug{{Name: "forget", Edits: []programs.Edit{{File: "store.go"}}}},
	}
	for edits, version := range []string{"v1.0.0+race", entry.Built("v1.0.0+race", []string{"forget"})} {
		recipe := entry.Source(version)
		require.True(t, recipe.Race)
		require.Equal(t, "v1.0.0", recipe.Version)
		require.Equal(t, version, recipe.Called())
		require.Len(t, recipe.Edits, edits)
		require.NotContains(t, recipe.Ref(), "+")
	}
}

func TestSwitchOn(t *testing.T) {
	bugs := []target.Bug{{Name: "forget"}, {Name: "repeat"}}
	for name, c := range map[string]struct {
		names []string
		env   []string
		wrong string
	}{
		"none":    {},
		"both":    {names: []string{"forget", "repeat"}, env: []string{programs.SwitchEnv + "=forget,repeat"}},
		"unknown": {names: []string{"forget", "forge"}, wrong: `no bug "forge"`},
	} {
		t.Run(name, func(t *testing.T) {
			env, err := target.SwitchOn(bugs, c.names)
			if c.wrong != "" {
				require.ErrorContains(t, err, c.wrong)
				return
			}
			require.NoError(t, err)
			require.Equal(t, c.env, env)
		})
	}
}
