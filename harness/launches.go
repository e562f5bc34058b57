package harness

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

// launches returns how the members were started. It returns nothing if a user's configuration file went into their
// command lines, or if sunder did not start them.
func (r *runner) launches(about history.Test) (all []history.Launch) {
	if about.Attached || len(about.Settings) > 0 {
		return nil
	}
	for _, name := range about.Nodes {
		spec := r.test.Target.Spec(r.cluster.Placement(name))
		if spec.Self || len(spec.Command) == 0 {
			return nil
		}
		all = append(all, history.Launch{
			Node:    name,
			Command: append(spec.Command[:1:1], withoutSecrets(spec.Command[1:])...),
			Env:     withoutSecrets(spec.Env),
			Files:   slices.Sorted(maps.Keys(spec.Files)),
		})
	}
	return all
}

var (
	maybeSecret = regexp.MustCompile(`(?i)secret|pass|pwd|token|credential|encrypt|key\b|auth|:[^/@]+@`)
	// optionName matches the name of a flag or a variable, with its "=" or up to the end of the word.
	optionName = regexp.MustCompile(`^(-[\w.-]+$|[\w.-]+=)`)
)

// withoutSecrets hides the values among some arguments or variables that may be secret.
func withoutSecrets(words []string) (all []string) {
	const hidden = "[secret]"
	afterSecretFlag := false
	for _, word := range words {
		name := optionName.FindString(word)
		isFlag := strings.HasPrefix(word, "-") && name == word
		switch {
		case afterSecretFlag && !strings.HasPrefix(word, "-"):
			all = append(all, hidden)
		case maybeSecret.MatchString(word) && !isFlag:
			all = append(all, name+hidden)
		default:
			all = append(all, word)
		}
		afterSecretFlag = isFlag && maybeSecret.MatchString(word)
	}
	return all
}
