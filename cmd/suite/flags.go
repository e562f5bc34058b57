package suite

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/runflag"
)

// flagValue returns the one value that is equivalent to giving a flag once for each of the values.
func flagValue(flag string, values many) (string, error) {
	switch {
	case len(values) == 0:
		return "", errors.New("the list is empty")
	case len(values) == 1:
		return values[0], nil
	case !runflag.Has(flag, runflag.Repeatable):
		return "", fmt.Errorf("--%s cannot be repeated, so it takes no list; write an entry for each value", flag)
	case slices.Contains(values, ""):
		return "", errors.New("a value in the list is empty")
	}
	parts := slices.Clone(values)
	for i, part := range parts {
		// A single pair is taken literally, but several are a line of CSV.
		if runflag.Has(flag, runflag.Pairs) && strings.Count(part, "=") == 1 && strings.ContainsAny(part, ",\"\n") {
			parts[i] = `"` + strings.ReplaceAll(part, `"`, `""`) + `"`
		}
	}
	return strings.Join(parts, ","), nil
}
