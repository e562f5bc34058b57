package runflag

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Values are one value or a list of them, as a file has it.
type Values []string

// UnmarshalYAML is called by [yamlfile.Document.Decode].
func (v *Values) UnmarshalYAML(unmarshal func(any) error) error {
	var list []string
	if unmarshal(&list) == nil {
		*v = list
		return nil
	}
	var one string
	if err := unmarshal(&one); err != nil {
		return errors.New("a value or a list of values is required")
	}
	*v = Values{one}
	return nil
}

// Join returns the one value that is equivalent to giving a flag once for each of the values.
func (v Values) Join(flag string) (string, error) {
	switch {
	case len(v) == 0:
		return "", errors.New("the list is empty")
	case len(v) == 1:
		return v[0], nil
	case !Has(flag, Repeatable):
		return "", fmt.Errorf("--%s cannot be repeated, so it takes no list; a suite needs an entry for each value", flag)
	case slices.Contains(v, ""):
		return "", errors.New("a value in the list is empty")
	}
	parts := slices.Clone(v)
	for i, part := range parts {
		// A single pair is taken literally, but several are a line of CSV.
		if Has(flag, Pairs) && strings.Count(part, "=") == 1 && strings.ContainsAny(part, ",\"\n") {
			parts[i] = `"` + strings.ReplaceAll(part, `"`, `""`) + `"`
		}
	}
	return strings.Join(parts, ","), nil
}
