package story

import (
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/sunder-dev/sunder/harness/foreign"
)

// seconds formats a time of the run.
func seconds(at time.Duration) string { return fmt.Sprintf("%.3f s", at.Seconds()) }

func capital(s string) string {
	first, size := utf8.DecodeRuneInString(s)
	if size == 0 {
		return s
	}
	return string(unicode.ToUpper(first)) + s[size:]
}

// names lists names in a sentence.
func names(all []string) string {
	if len(all) == 1 {
		return all[0]
	}
	return strings.Join(all[:len(all)-1], ", ") + " and " + all[len(all)-1]
}

// mostText bounds a word that comes from a target or another tool.
const mostText = 40

// quoted makes a word of the history safe for a sentence.
func quoted(s string) string { return foreign.Printable(s, mostText) }
