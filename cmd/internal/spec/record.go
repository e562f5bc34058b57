package spec

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/harness/foreign"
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
	skip = append(skip, "seed")
	words := []string{command}
	s.flags.Visit(func(flag *pflag.Flag) {
		if !slices.Contains(skip, flag.Name) && !runflag.Has(flag.Name, runflag.Output) {
			word := "--" + flag.Name
			switch {
			case flag.Value.Type() != "bool":
				word += " " + foreign.Quote(FlagValue(flag))
			case FlagValue(flag) != "true":
				word += "=false"
			}
			words = append(words, word)
		}
	})
	return strings.Join(append(words, "--seed", strconv.FormatUint(s.Seed, 10)), " ")
}

// FlagValue formats a flag's value so that it can be parsed again: lists and maps lose their brackets. Secrets
// become placeholders, so no command, record or child process gets them in its text.
func FlagValue(flag *pflag.Flag) string {
	v := flag.Value.String()
	switch flag.Value.Type() {
	case "stringToString", "stringSlice", "intSlice":
		v = strings.TrimSuffix(strings.TrimPrefix(v, "["), "]")
	}
	return runflag.HideSecrets(flag.Name, v)
}

// variant returns the given flags that change the system under test, unless they have their defaults. It leaves out
// --target, which a history records by itself.
func (s *Spec) variant(system Target) map[string]string {
	variant := map[string]string{}
	s.flags.Visit(func(flag *pflag.Flag) {
		isServer := flag.Name != "target" && runflag.Has(flag.Name, runflag.Server)
		isDefault := flag.Value.String() == flag.DefValue
		for _, owner := range s.Parts.Owners[flag.Name] {
			if owner == (Owner{"target", system.Name}) { // its option may have the name of any other entry's
				isServer = !slices.Contains(system.Entry.Incidental, flag.Name)
			}
			isDefault = isDefault && s.Parts.Declared[owner].Lookup(flag.Name).DefValue == flag.DefValue
		}
		if isServer && !isDefault {
			variant[flag.Name] = FlagValue(flag)
		}
	})
	return variant
}

func optionsOf(flags *pflag.FlagSet) map[string]string {
	all := map[string]string{}
	flags.VisitAll(func(flag *pflag.Flag) {
		if !slices.Contains([]string{"help", "verbose", "lesson", PinFlag, child.DirFlag, child.ControlFlag}, flag.Name) {
			all[flag.Name] = FlagValue(flag)
		}
	})
	return all
}
