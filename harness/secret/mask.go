package secret

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
)

// masked stands for a secret that has no placeholder.
const masked = "[secret]"

var alreadyMasked = regexp.MustCompile(placeholder.String() + "|" + regexp.QuoteMeta(masked))

// known has the secrets of this process. Writers hold the lock, and replace the whole masker.
var known struct {
	sync.Mutex
	masker atomic.Pointer[masker]
}

// A masker replaces some secrets. It is never changed.
type masker struct {
	replacements map[string]string
	pattern      *regexp.Regexp
}

// register makes [Mask] replace a value, also in the forms that it has in a quoted string and in a URL.
func register(value, replacement string) {
	if value == "" {
		return
	}
	if replacement != masked {
		Find(value) // a server may log only the password of a URL
	}

	known.Lock()
	defer known.Unlock()
	next := map[string]string{}
	maps.Copy(next, cmp.Or(known.masker.Load(), &masker{}).replacements)
	if next[value] != "" && (replacement == masked || next[value] != masked) { // a placeholder says more
		return
	}

	inJSON, _ := json.Marshal(value) // a string always has a form
	unquote := func(quoted string) string { return quoted[1 : len(quoted)-1] }
	for _, form := range []string{value, unquote(string(inJSON)), unquote(strconv.Quote(value)), url.QueryEscape(value)} {
		next[strings.ToValidUTF8(form, "\ufffd")] = replacement
	}
	known.masker.Store(newMasker(next))
}

func newMasker(replacements map[string]string) *masker {
	// A shorter secret also occurs by chance, so it is masked only as a whole word.
	const leastDistinct = 8
	isWord := regexp.MustCompile(`^\w(.*\w)?$`).MatchString

	alternatives := []string{alreadyMasked.String()}
	longestFirst := func(a, b string) int { return len(b) - len(a) }
	for _, value := range slices.SortedFunc(maps.Keys(replacements), longestFirst) {
		pattern := regexp.QuoteMeta(value)
		if len(value) < leastDistinct && isWord(value) {
			pattern = `\b` + pattern + `\b`
		}
		alternatives = append(alternatives, pattern)
	}
	return &masker{replacements, regexp.MustCompile(strings.Join(alternatives, "|"))}
}

// Any reports whether a secret has been registered.
func Any() bool { return known.masker.Load() != nil }

// Mask replaces the registered secrets in a text. It is fast if there is none.
func Mask[T ~string | ~[]byte](text T) T {
	m := known.masker.Load()
	if m == nil || !m.occursIn(string(text)) {
		return text
	}
	return T(m.pattern.ReplaceAllStringFunc(string(text), func(match string) string {
		return cmp.Or(m.replacements[match], match)
	}))
}

func (m *masker) occursIn(text string) bool {
	for value := range m.replacements {
		if strings.Contains(text, value) {
			return true
		}
	}
	return false
}

var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// MaskProse masks the strings of a JSON value that have several words. It leaves single words alone, because they are
// names of nodes, keys or states: a weak password such as "leader" must not change what a checker reads.
func MaskProse(value json.RawMessage) json.RawMessage {
	if m := known.masker.Load(); m == nil || !m.occursIn(string(value)) {
		return value
	}
	return jsonString.ReplaceAllFunc(value, func(quoted []byte) []byte {
		var text string
		if json.Unmarshal(quoted, &text) != nil || !strings.Contains(text, " ") {
			return quoted
		}
		masked, _ := json.Marshal(Mask(text)) // a string always has a form
		return masked
	})
}

// MaskError returns an error whose message is masked, and which wraps err.
func MaskError(err error) error {
	if err == nil || Mask(err.Error()) == err.Error() {
		return err
	}
	return maskedError{err}
}

type maskedError struct{ cause error }

func (e maskedError) Error() string { return Mask(e.cause.Error()) }
func (e maskedError) Unwrap() error { return e.cause }
