package runflag

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEachFlagHasOneRow(t *testing.T) {
	all := With(^Meaning(0))
	require.Equal(t, slices.Compact(slices.Clone(all)), all)
}

func TestAFlagWithoutARowIsOnlyAPartOfTheServer(t *testing.T) {
	require.True(t, Has("durability", Server))
	require.False(t, Has("durability", ^Server))
}

// A memory is data from other jobs. It must not choose what a job executes or reads.
func TestTheLoadNamesNoProgramOrFile(t *testing.T) {
	for _, name := range With(Load) {
		require.False(t, Has(name, Program|Path|Pairs), name)
	}
}

func TestSplitPairs(t *testing.T) {
	for _, tt := range []struct {
		name, text string
		want       []string // nil if it is refused
	}{
		{"one pair is literal", "a=1,\"2\n3", []string{"a=1,\"2\n3"}},
		{"commas", "a=1,b=2", []string{"a=1", "b=2"}},
		{"line ends at the end", "a=1,b=2\n\n", []string{"a=1", "b=2"}},
		{"a line end in quotes", "\"hcl=a = 1\nb = 2\",c=3", []string{"hcl=a = 1\nb = 2", "c=3"}},
		{"a line that is no CSV", `hcl=a = "b"`, []string{`hcl=a = "b"`}},
		{"a first line that is no CSV", "a=\"1\"\nb=2", nil},
		{"two lines", "a=1\nb=2\n", nil},
		{"two lines of Windows", "a=1\r\nb=2", nil},
		{"lines of different lengths", "a=1,b=2\n\nc=3", nil},
		{"a second line that is no CSV", "a=1\nb=\"2", nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got, err := SplitPairs(tt.text)
			require.Equal(t, tt.want, got)
			require.Equal(t, tt.want == nil, err != nil)
		})
	}
}
