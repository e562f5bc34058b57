// Package secret keeps passwords, tokens and keys out of all that sunder writes.
//
// [isSecret] is the one definition of a secret. A secret is registered where it enters the process, and stays secret
// for the whole process:
//
//   - The value of a flag is replaced by a placeholder, with [Hide]. Commands, records and reproducers only ever have
//     the placeholder. [Reveal] gives the value to the target.
//   - [Find] and [FindInArguments] register the secrets in a user's files, and in the command line of a server.
//
// [Mask] then removes them from the text that comes back: logs, errors and answers.
package secret

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
)

const words = `secret|pass(?:w|phrase|_|\b)|pwd|token|credential|encrypt|key\b|auth\b|authorization|cookie`

var (
	secretWord = regexp.MustCompile(`(?i)` + words)
	// harmlessName matches a setting that is only about a secret, a key of a data model, and a file of Go code.
	harmlessName = regexp.MustCompile(`(?i)(file|path|dir|ttl|timeout|mode|method|type|policy|\.go)$|^(max|min)[_.-]|` +
		`(partition|sort|shard|primary|routing).?key$`)
	// harmlessValue matches a truth value, a small number, a duration, a template, the name of a scheme, and the token
	// that sunder gives to every cluster.
	harmlessValue = regexp.MustCompile(`^(?i:|true|false|on|off|yes|no|none|\d{1,3}|[\d.]+(ms|s|m|h)|.*\{\{.*|` +
		`simple|basic|digest|jwt|m?tls|aes[\d-]*|chacha\d*|sunder)$`)
	// login matches a user with a password, as in --user root:hunter2.
	login = regexp.MustCompile(`(?i)user(name)?=[^:\s]+:(\S+)$`)

	// assignment matches a name that suggests a secret, and its value, in flags, URLs, headers, JSON, YAML and HCL.
	assignment = regexp.MustCompile(`(?i)(?:(-[\w.-]*(?:` + words + `)[\w-]*) +|` +
		`([\w.-]*(?:` + words + `)[\w.-]*)\\?"? *[=:] *\[? *)` +
		`(?:\\?"((?:[^"\\\n]|\\[^"\n])*)|'([^'\n]*)|(?:bearer +|basic +)?([^\s,"'&=:{\[|>-][^\s,"'&]*))`)
	// fileLine matches a setting that fills a line of a file, and a block of YAML. Its groups are the name and the value.
	fileLine = regexp.MustCompile(
		`(?im)^[ \t]*([\w.-]*(?:` + words + `)[\w.-]*)(?:: *[|>]-?((?:\n[ \t]+\S+$)+)|[ \t=:]+([^\s"'{\[=:|>].*))`)
	// userInfo matches the credentials of a URL or a data source name. Its groups are a password and a lone token.
	userInfo = regexp.MustCompile(`://[^\s/:@"']*:(\d*[^\d\s/"'][^\s"',]*)@|` +
		`(?:://|^|[\s"'=])[^\s/:@"'=]*:([^\s/@"']+)@|://([^\s/:@"']{16,})@`)
	// authScheme matches the start of a header's value.
	authScheme = regexp.MustCompile(`(?i)^(bearer|basic) +`)
	comment    = regexp.MustCompile(`(?m)^\s*#.*`)

	placeholder = regexp.MustCompile(`\$\{(` + envPrefix + `\w+)\}`)
	notInName   = regexp.MustCompile(`\W+`)
)

// envPrefix begins the names of the environment variables that hold secrets.
const envPrefix = "SUNDER_SECRET_"

func init() {
	for _, variable := range os.Environ() {
		if name, value, _ := strings.Cut(variable, "="); strings.HasPrefix(name, envPrefix) {
			register(value, "${"+name+"}")
		}
	}
}

// isSecret reports whether the value of a setting is a secret, or has one: the name suggests that, the value is a URL
// with a password, or the value has further settings of which one suggests it.
func isSecret(name, value string) bool {
	hasSettings := strings.ContainsAny(value, "=:") && secretWord.MatchString(value)
	hasSecret := login.MatchString(name+"="+value) || len(find(value)) > 0
	return IsNamed(name, value) || hasSettings && !strings.Contains(value, "://") || hasSecret
}

// IsNamed is the part of [isSecret] that goes by the name. The whole value is then secret.
func IsNamed(name, value string) bool {
	return secretWord.MatchString(name) && !harmlessName.MatchString(name) && !harmlessValue.MatchString(value)
}

// Hide returns the value of a setting or, if that is secret, a placeholder such as ${SUNDER_SECRET_DB_PASSWORD}. It
// sets that environment variable, so that child processes can reveal the placeholder too.
func Hide(name, value string) string {
	if HasPlaceholder(value) || !isSecret(name, value) {
		return value
	}

	known.Lock()
	first := envPrefix + strings.ToUpper(notInName.ReplaceAllString(name, "_"))
	variable := first
	for n := 2; os.Getenv(variable) != "" && os.Getenv(variable) != value; n++ { // a suite may give several values
		variable = first + "_" + strconv.Itoa(n)
	}
	_ = os.Setenv(variable, value) // it refuses a NUL, and Reveal then reports the variable as missing
	known.Unlock()

	register(value, "${"+variable+"}")
	return "${" + variable + "}"
}

// HasPlaceholder reports whether a text has a placeholder of [Hide].
func HasPlaceholder(text string) bool { return placeholder.MatchString(text) }

// Reveal replaces the placeholders in a text by the values of their environment variables.
func Reveal(text string) (revealed string, err error) {
	revealed = placeholder.ReplaceAllStringFunc(text, func(match string) string {
		variable := placeholder.FindStringSubmatch(match)[1]
		value := os.Getenv(variable)
		if value == "" {
			err = fmt.Errorf("a secret was left out; put it into the environment variable %s", variable)
		}
		register(value, match)
		return value
	})
	return revealed, err
}

// Add registers a value that is known to be secret.
func Add(value string) { register(value, masked) }

// Find registers the secrets in a text that has settings or URLs, such as a configuration file.
func Find(text string) {
	text = comment.ReplaceAllString(text, "")
	for _, s := range find(text) {
		Add(text[s.from:s.to])
	}
}

// FindInFile is like [Find] for a configuration file, in which a value may fill the rest of its line, or several lines.
func FindInFile(text string) {
	Find(text)
	for _, groups := range fileLine.FindAllStringSubmatch(text, -1) {
		for _, value := range append(strings.Fields(groups[2]), strings.TrimSpace(groups[3])) {
			if IsNamed(groups[1], value) {
				Add(value)
			}
		}
	}
}

// FindInArguments registers the secrets among the arguments or the environment variables of a program.
func FindInArguments(words []string) {
	for i, word := range words {
		name, value, isPair := strings.Cut(word, "=")
		if !isPair && strings.HasPrefix(word, "-") && i+1 < len(words) && !strings.HasPrefix(words[i+1], "-") {
			value = words[i+1]
		}
		if !strings.Contains(name, " ") && IsNamed(name, value) {
			Add(value)
		}
		if groups := login.FindStringSubmatch(name + "=" + value); groups != nil {
			Add(groups[2])
		}
		Find(word)
	}
}

// Redact masks the secrets that [Find] would find in a text, and the registered ones. It registers nothing, so it suits
// text that was not written as settings, such as a stored log.
func Redact(text string) string {
	var redacted strings.Builder
	done := 0
	for _, s := range find(text) {
		if s.from >= done {
			redacted.WriteString(text[done:s.from] + masked)
		}
		done = max(done, s.to)
	}
	return Mask(redacted.String() + text[done:])
}
