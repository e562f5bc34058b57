package cmdline

import (
	"fmt"
	"regexp"

	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/cmd/internal/runflag"
)

// settingsPair matches the target flags that hold a whole configuration.
var settingsPair = regexp.MustCompile(`(?:^|,)"?(hcl|config-file|config-dir)=`)

// RefuseSecondFiles makes it an error to give two files to a flag that reads one. The last would win otherwise.
func RefuseSecondFiles(flags *pflag.FlagSet, isTargetFile func(string) bool) {
	guard := func(name string, slots func(text string) []string) {
		if f := flags.Lookup(name); f != nil {
			if _, isList := f.Value.(pflag.SliceValue); !isList {
				f.Value = &onceValue{Value: f.Value, slots: slots, taken: map[string]bool{}}
			}
		}
	}
	for _, name := range append(runflag.With(runflag.OneFile), "attempts", "run") { // these two are of other commands
		guard(name, func(string) []string { return []string{"--" + name} })
	}
	guard("target", func(text string) []string {
		if isTargetFile(text) {
			return []string{"a target file"}
		}
		return nil
	})
	guard("target-flag", func(text string) (names []string) {
		for _, m := range settingsPair.FindAllStringSubmatch(text, -1) {
			names = append(names, m[1])
		}
		return names
	})
}

// onceValue is a flag whose values fill named slots, each at most once. The same value may be repeated.
type onceValue struct {
	pflag.Value
	slots func(text string) []string
	taken map[string]bool
	last  string
}

func (v *onceValue) Set(text string) error {
	for _, slot := range v.slots(text) {
		if v.taken[slot] && text != v.last {
			return fmt.Errorf("%s was already given, and only one can be used; merge them or remove one", slot)
		}
		v.taken[slot] = true
	}
	v.last = text
	return v.Value.Set(text)
}
