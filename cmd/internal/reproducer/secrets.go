package reproducer

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/runflag"
)

// A user's secrets can reach a reproducer only in the values of flags: it names files, and never copies them.

var (
	// maybeSecret matches a setting, as name=value, that may have a password, a token or a key.
	maybeSecret = regexp.MustCompile(`(?i)secret|pass(w|phrase|\b)|pwd|token|credential|encrypt|key\b|auth|:[^/@]+@`)
	// neverSecret matches a truth value, a small number or a duration.
	neverSecret = regexp.MustCompile(`^(?i:true|false|on|off|\d{1,3}|[\d.]+(ms|s|m|h))$`)

	placeholder = regexp.MustCompile(`\$\{(SUNDER_SECRET_\w+)\}`)
	notInName   = regexp.MustCompile(`\W+`)
)

// FindSecrets notes the values that may be secret. random names the flags that sunder has chosen.
func (r *Reproducer) FindSecrets(random []string) {
	r.secrets = map[string]string{}
	for flag := range r.Flags.without(append(runflag.With(runflag.Path|runflag.Program|runflag.Load), random...)...) {
		for _, part := range r.Flags.parts(flag) {
			name, value := flag, part
			if runflag.Has(flag, runflag.Pairs) {
				name, value, _ = strings.Cut(part, "=")
			}
			if value != "" && maybeSecret.MatchString(name+"="+value) && !neverSecret.MatchString(value) {
				r.secrets[value] = "${SUNDER_SECRET_" + strings.ToUpper(notInName.ReplaceAllString(name, "_")) + "}"
			}
		}
	}
}

// Mask replaces the secrets in a text by their placeholders.
func (r Reproducer) Mask(text string) string {
	longestFirst := func(a, b string) int { return len(b) - len(a) }
	var pairs []string
	for _, secret := range slices.SortedFunc(maps.Keys(r.secrets), longestFirst) {
		pairs = append(pairs, secret, r.secrets[secret])
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

func (r Reproducer) withoutSecrets() Reproducer {
	r.About = r.Mask(r.About)
	r.replaceValues(func(value string) string {
		if masked, ok := r.secrets[value]; ok {
			return masked
		}
		return value
	})
	return r
}

// fillSecrets replaces the placeholders by the values of their environment variables.
func (r *Reproducer) fillSecrets() (err error) {
	r.secrets = map[string]string{}
	r.replaceValues(func(value string) string {
		filled := placeholder.ReplaceAllStringFunc(value, func(text string) string {
			variable := placeholder.FindStringSubmatch(text)[1]
			if os.Getenv(variable) == "" {
				err = fmt.Errorf("it leaves out a secret; put that into the environment variable %s", variable)
			}
			return os.Getenv(variable)
		})
		if filled != value {
			r.secrets[filled] = value
		}
		return filled
	})
	return err
}

// replaceValues changes the value of each flag, or of each of its pairs.
func (r *Reproducer) replaceValues(replace func(value string) string) {
	for flag := range maps.Clone(r.Flags) {
		parts := r.Flags.parts(flag)
		for i, part := range parts {
			if name, value, _ := strings.Cut(part, "="); runflag.Has(flag, runflag.Pairs) {
				parts[i] = name + "=" + replace(value)
			} else {
				parts[i] = replace(part)
			}
		}
		if len(parts) > 0 {
			r.Flags = r.Flags.withParts(flag, parts)
		}
	}
}
