package spec

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/cmd/child"
)

// command is the command line that repeats this test in any version of sunder: it spells out the randomized settings.
func (s *Spec) command() string {
	if s.Manual {
		return s.CommandLine("sunder up", "profile")
	}
	return s.CommandLine("sunder run --profile "+ProfileFixed, "profile")
}

// CommandLine appends the flags that are set and affect the test, except the skipped ones, and the seed.
func (s *Spec) CommandLine(command string, skip ...string) string {
	skip = append(skip, "seed", "quiet", "verbose", "out", "format", "detach", "lesson", "dry-run", PinFlag)
	words := []string{command}
	s.flags.Visit(func(flag *pflag.Flag) {
		if !slices.Contains(skip, flag.Name) {
			word := "--" + flag.Name
			switch {
			case flag.Value.Type() != "bool":
				word += " " + child.Quote(FlagValue(flag))
			case FlagValue(flag) != "true":
				word += "=false"
			}
			words = append(words, word)
		}
	})
	return strings.Join(append(words, "--seed", strconv.FormatUint(s.Seed, 10)), " ")
}

// FlagValue formats a flag's value so that it can be parsed again: lists and maps lose their brackets.
func FlagValue(flag *pflag.Flag) string {
	v := flag.Value.String()
	switch flag.Value.Type() {
	case "stringToString", "stringSlice", "intSlice":
		return strings.TrimSuffix(strings.TrimPrefix(v, "["), "]")
	}
	return v
}

func optionsOf(flags *pflag.FlagSet) map[string]string {
	all := map[string]string{}
	flags.VisitAll(func(flag *pflag.Flag) {
		if flag.Name != "help" && flag.Name != "verbose" && flag.Name != "lesson" && flag.Name != PinFlag {
			all[flag.Name] = FlagValue(flag)
		}
	})
	return all
}
