package runflag

import (
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/secret"
)

// HideSecrets returns the value of a flag with placeholders in the place of its secrets. Only pairs and the options of
// a catalogue's entries can have one.
func HideSecrets(name, value string) string {
	if !Has(name, Pairs) {
		if IsOption(name) {
			return secret.Hide(name, value)
		}
		return value
	}

	pairs, err := SplitPairs(value)
	if err != nil { // the flag refuses it, and quotes it
		secret.Find(value)
		return value
	}
	hidden := slices.Clone(pairs)
	for i, pair := range pairs {
		if strings.Count(value, "=") == 1 {
			pair = strings.Trim(pair, `"`) // as pflag does
		}
		key, given, _ := strings.Cut(pair, "=")
		if placeholder := secret.Hide(key, given); placeholder != given {
			hidden[i] = key + "=" + placeholder
		}
	}
	if slices.Equal(hidden, pairs) {
		return value
	}
	return JoinPairs(hidden)
}
