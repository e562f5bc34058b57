package deploy

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// ErrOutside refuses a setting that could move a node out of its run.
var ErrOutside = errors.New("it names addresses, files or programs, which must stay within the run; remove it")

// ErrUnknown refuses a setting for which [MayNamePlace] holds.
var ErrUnknown = errors.New("sunder does not know this setting, and it may name an address or a file; remove it")

var (
	placeInName = regexp.MustCompile(`(?i)addr|cluster|config|dir|discover|endpoint|file|host|join|listen|log|path|` +
		`port|proxy|socket|telemetry|trac(e|ing)|ur[il]|(^|[-_.])(fd|ip|pid)([-_.]|$)`)
	plainValue = regexp.MustCompile(`^(?i:true|false|-?\d{1,19}|(\d+(\.\d+)?(ns|us|ms|s|m|h))+)$`)
)

// MayNamePlace reports whether a setting that sunder does not know, such as one of a newer release, could lead a node
// out of its run. Only a boolean, a number or a duration under an innocent name cannot.
func MayNamePlace(name, value string) bool {
	return placeInName.MatchString(name) || !plainValue.MatchString(value)
}

var machineError = regexp.MustCompile(`address already in use|cannot assign|permission denied|no space left|` +
	`read-only file|input/output error|too many open files|file descriptor limit`)

// IsMachineError reports whether a server's reason not to start is about its machine, and not its settings.
func IsMachineError(reason string) bool { return machineError.MatchString(reason) }

// A Filter is a set of settings, as patterns for [path.Match]. It applies to keys, flags and variables alike.
type Filter []string

// Has reports whether a setting or one of the sections around it is in the set, in any spelling.
func (f Filter) Has(name string) bool {
	name = separators.Replace(Fold(name))
	return slices.ContainsFunc(f, func(pattern string) bool {
		pattern = separators.Replace(pattern)
		same, _ := path.Match(pattern, name) // the patterns are constants
		within, _ := path.Match(pattern+".*", name)
		return same || within
	})
}

// separators also removes slashes, which a star would not match.
var separators = strings.NewReplacer("-", "_", "/", "_")

// Variables returns the patterns of the environment variables that stand for the settings.
func (f Filter) Variables(prefix string) (patterns []string) {
	for _, pattern := range f {
		patterns = append(patterns, prefix+strings.ToUpper(separators.Replace(pattern)))
	}
	return patterns
}

// Fold returns a key in lower case. Like the servers' decoders, it takes letters such as the long s for ASCII ones.
func Fold(key string) string { return strings.ToLower(strings.ToUpper(key)) }

// A Flag is an argument of a server. Name is empty if the argument is no flag.
type Flag struct{ Name, Value string }

// ParseFlags reads flags with any number of dashes, whose values follow an equals sign or are the next argument. A flag
// without a value is "true".
func ParseFlags(args []string) (flags []Flag) {
	open := false // the last flag may still get a value
	for _, arg := range args {
		name, value, hasValue := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		_, notNumber := strconv.ParseInt(arg, 10, 64)
		isFlag := strings.HasPrefix(arg, "-") && (notNumber != nil || !open)
		switch {
		case isFlag && hasValue:
			flags = append(flags, Flag{Fold(name), value})
		case isFlag:
			flags = append(flags, Flag{Fold(name), "true"})
		case open:
			flags[len(flags)-1].Value = arg
		default:
			flags = append(flags, Flag{Value: arg})
		}
		open = isFlag && !hasValue
	}
	return flags
}

// maxProblems limits the problems of a configuration that are reported together.
const maxProblems = 50

// Join is [errors.Join] for at most [maxProblems] errors.
func Join(problems []error) error {
	problems = slices.DeleteFunc(problems, func(err error) bool { return err == nil })
	if more := len(problems) - maxProblems; more > 0 {
		problems = append(problems[:maxProblems], fmt.Errorf("and %d more problems", more))
	}
	return errors.Join(problems...)
}

// Refuse returns the error for a deployment, with the warnings about it, which often have the cause.
func Refuse(err error, warnings []string) error {
	all := []error{fmt.Errorf("--server-config: %w", err)}
	for _, warning := range warnings {
		all = append(all, errors.New("Warning: "+warning))
	}
	return Join(all)
}
