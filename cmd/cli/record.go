package cli

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
)

// command is the command line that repeats this test in any version of sunder: it spells out the randomized settings.
func (f *runFlags) command(flags *pflag.FlagSet) string {
	if f.spec.Manual {
		return f.commandLine("sunder up", flags, "profile")
	}
	return f.commandLine("sunder run --profile "+spec.ProfileFixed, flags, "profile")
}

// commandLine appends the flags that are set and affect the test, except the skipped ones, and the seed.
func (f *runFlags) commandLine(command string, flags *pflag.FlagSet, skip ...string) string {
	skip = append(skip, "seed", "quiet", "verbose", "out", "format", "detach", "lesson", "dry-run")
	words := []string{command}
	flags.Visit(func(flag *pflag.Flag) {
		if !slices.Contains(skip, flag.Name) {
			word := "--" + flag.Name
			switch {
			case flag.Value.Type() != "bool":
				word += " " + child.Quote(flagValue(flag))
			case flagValue(flag) != "true":
				word += "=false"
			}
			words = append(words, word)
		}
	})
	return strings.Join(append(words, "--seed", strconv.FormatUint(f.spec.Seed, 10)), " ")
}

// flagValue formats a flag's value so that it can be parsed again: lists and maps lose their brackets.
func flagValue(flag *pflag.Flag) string {
	v := flag.Value.String()
	switch flag.Value.Type() {
	case "stringToString", "stringSlice", "intSlice":
		return strings.Trim(v, "[]")
	}
	return v
}

func optionsOf(flags *pflag.FlagSet) map[string]string {
	all := map[string]string{}
	flags.VisitAll(func(flag *pflag.Flag) {
		if flag.Name != "help" && flag.Name != "verbose" && flag.Name != "lesson" {
			all[flag.Name] = flagValue(flag)
		}
	})
	return all
}
