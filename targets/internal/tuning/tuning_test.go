package tuning

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/programs"
)

func TestChoose(t *testing.T) {
	limits := []Limit{{programs.Limit{Name: "size"}, []int64{1, 2}}, {Name: "manual"}}
	seen := map[int64]bool{}
	for seed := range uint64(50) {
		chosen := Choose(rand.New(rand.NewPCG(seed, 0)), limits)
		require.NotContains(t, chosen, "manual")
		seen[chosen["size"]] = true
	}
	require.Equal(t, map[int64]bool{0: true, 1: true, 2: true}, seen)
}

func TestSettings(t *testing.T) {
	r, counts := rand.New(rand.NewPCG(1, 0)), map[string]int{}
	for range 400 {
		for name, value := range Settings(r, nil, nil) {
			counts[name+"="+value]++
		}
	}
	require.InDeltaMapValues(t, map[string]int{"auth=true": 80, "nodes=1": 50}, counts, 20)
	require.Subset(t,
		Settings(r, map[string]int64{"b": 2, "a": 1}, map[string]string{"hcl": `x="y"`, "gates": "A=true,B=true"}),
		map[string]string{"limits": "a=1,b=2", "target-flag": `"gates=A=true,B=true","hcl=x=""y"""`})
}

func TestLimitsFlag(t *testing.T) {
	require.Empty(t, (*Limits)(nil).Env())
	var l Limits
	require.NoError(t, l.Set("a=1,b=2"))
	require.NoError(t, l.Set("c=3"))
	require.Equal(t, []string{programs.LimitsEnv + "=a=1,b=2,c=3"}, l.Env())
	require.Equal(t, []int64{2, 0}, []int64{l.Value("b"), l.Value("d")})
	require.NoError(t, l.Set(""))
	require.Empty(t, l.Env())
}
