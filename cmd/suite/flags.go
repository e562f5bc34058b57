package suite

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// repeatable are the flags of `sunder run` that may be repeated. Each also takes its values joined by commas.
var repeatable = []string{"bug", "image", "limits", "program", "server-config", "target-flag", "threshold"}

// flagValue returns the one value that is equivalent to giving a flag once for each of the values.
func flagValue(flag string, values many) (string, error) {
	switch {
	case len(values) == 0:
		return "", errors.New("the list is empty")
	case len(values) == 1:
		return values[0], nil
	case !slices.Contains(repeatable, flag):
		return "", fmt.Errorf("--%s cannot be repeated, so it takes no list; write an entry for each value", flag)
	case slices.Contains(values, ""):
		return "", errors.New("a value in the list is empty")
	}
	parts := slices.Clone(values)
	for i, part := range parts {
		// A single pair is taken literally, but several are a line of CSV.
		if flag == "target-flag" && strings.Count(part, "=") == 1 && strings.ContainsAny(part, ",\"\n") {
			parts[i] = `"` + strings.ReplaceAll(part, `"`, `""`) + `"`
		}
	}
	return strings.Join(parts, ","), nil
}
