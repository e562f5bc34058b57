package cmdline

import (
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Surprises returns a warning for each flag that is accepted, but probably does not do what the user meant. It does not
// set the flags of root, but tries values on the commands that newRoot returns.
func Surprises(root *cobra.Command, newRoot func() *cobra.Command, args []string) (warnings []string) {
	cmd, rest, err := root.Find(args)
	if err != nil || cmd.Hidden {
		return nil
	}

	given := givenValues(cmd.Flags(), rest)
	for _, name := range slices.Sorted(maps.Keys(given)) {
		values := given[name]
		newValue := func() pflag.Value {
			again, _, _ := newRoot().Find(args) // it was found above
			return again.Flags().Lookup(name).Value
		}
		for _, lost := range discarded(values, newValue) {
			warning := fmt.Sprintf("--%s is given more than once, and its earlier value %q is ignored", name, lost)
			if name == "nemesis" || name == "workload" {
				warning += "; join the values with a comma to use both"
			}
			warnings = append(warnings, warning)
		}

		last := values[len(values)-1]
		if !isPadded(cmd.Flags().Lookup(name), last) {
			continue
		}
		if n := valueOf(newValue(), last); n != "" && n != strings.TrimLeft(last, "0") {
			warnings = append(warnings,
				fmt.Sprintf("--%s %s means %s, because a leading zero makes a number octal", name, last, n))
		}
	}
	return warnings
}

// givenValues returns the values of each flag in their order. Each name=value pair of a map is a value of its own.
func givenValues(declared *pflag.FlagSet, args []string) map[string][]string {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.AddFlagSet(declared)

	given := map[string][]string{}
	times := map[string]int{}
	err := flags.ParseAll(args, func(f *pflag.Flag, value string) error {
		values := []string{value}
		if f.Value.Type() == "stringToString" && plainPairs.MatchString(value) {
			values = strings.Split(value, ",")
		}
		given[f.Name] = append(given[f.Name], values...)
		times[f.Name]++
		return nil
	})
	if err != nil { // the command reports it
		return nil
	}

	// The commands that sunder prints may override a pair within one flag.
	maps.DeleteFunc(given, func(name string, values []string) bool { return times[name] == 1 && len(values) > 1 })
	return given
}

var plainPairs = regexp.MustCompile(`^[^=,"]+=[^,"]*(,[^=,"]+=[^,"]*)*$`)

// discarded returns the values without which a flag ends up the same. Only the flag knows whether it collects them.
func discarded(values []string, newValue func() pflag.Value) (lost []string) {
	for i, value := range values[:len(values)-1] {
		later := values[i+1:]
		if slices.Contains(later, value) {
			continue
		}
		all := valueOf(newValue(), values...)
		if all != "" && all == valueOf(newValue(), slices.Concat(values[:i], later)...) {
			lost = append(lost, value)
		}
	}
	return lost
}

// valueOf sets a flag to each text, and returns its value. That is empty if the flag refuses one, or shows nothing.
func valueOf(v pflag.Value, texts ...string) string {
	for _, text := range texts {
		if v.Set(text) != nil {
			return ""
		}
	}
	items := strings.Split(strings.Trim(v.String(), "[]"), ",")
	slices.Sort(items) // a map has no order
	return strings.Join(items, ",")
}

var (
	integerType  = regexp.MustCompile(`^u?int\d*$`)
	paddedNumber = regexp.MustCompile(`^0+([89]|[1-9]\d+)$`) // smaller numbers are the same in both bases
)

// isPadded reports whether the value of an integer flag has leading zeros that may change its meaning.
func isPadded(f *pflag.Flag, value string) bool {
	return integerType.MatchString(f.Value.Type()) && paddedNumber.MatchString(value)
}
