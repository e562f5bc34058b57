package crash

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// placeFrames is how many frames name a crash. Unrelated bugs can end in the same function of a library, and one bug
// has many callers.
const placeFrames = 3

// Variant returns the last parts of the crash's signature: its kind and its top frames or, without a stack, its
// message.
func (c Crash) Variant() string {
	if isRaceSummary(c.What) {
		return "warning-data-race/" + c.label() // see [history.KnownBug.Causes]
	}
	if c.Stack.Frames == nil {
		return Masked(c.text())
	}

	parts := []string{c.kind()}
	for _, frame := range c.Stack.Frames[:min(len(c.Stack.Frames), placeFrames)] {
		parts = append(parts, prose.Slug(frame))
	}
	return strings.Join(parts, "/")
}

// Named returns the variant that the target has given the crash, or ""; see target.AlarmParser.
func (c Crash) Named() string {
	if isRaceSummary(c.What) {
		return ""
	}
	return c.label()
}

func (c Crash) label() string {
	_, label, _ := strings.Cut(c.Kind(), "(")
	return prose.Slug(label)
}

// FormerVariants returns the variants that earlier releases gave the crash: one for each of its lines.
func (c Crash) FormerVariants() (variants []string) {
	if isRaceSummary(c.What) || c.Kind() == history.AlarmException {
		return nil
	}
	for _, a := range c.Alarms() {
		variants = append(variants, Gist(a.What.Line))
	}
	return variants
}

// rustPanic begins the first line of a panic in Rust. Its message is the detail of the stack.
const rustPanic = "thread '"

// text returns the message of the crash.
func (c Crash) text() string {
	if strings.HasPrefix(c.What.Line, rustPanic) {
		return cmp.Or(c.Stack.Detail, c.What.Line)
	}
	if n := len(c.Echoes); n > 0 && c.Stack.Frames != nil {
		// A deferred function may have logged the panic first, in a field beside a message of its own.
		if printed := c.Echoes[n-1].What.Line; !mentions(printed, c.What.Line) {
			return printed
		}
	}
	return c.What.Line
}

// accidents are the crashes that no programmer has asked for, in Go, Rust, Java and the sanitizers.
var accidents = []struct {
	kind    string // empty if the message says it well
	pattern *regexp.Regexp
}{
	{"nil-dereference", regexp.MustCompile(`nil pointer dereference`)},
	{"index-out-of-range", regexp.MustCompile(`runtime error: index out of range|index out of bounds`)},
	{"slice-out-of-range", regexp.MustCompile(`runtime error: slice bounds out of range`)},
	{"interface-conversion", regexp.MustCompile(`interface conversion: `)},
	{"", regexp.MustCompile(`runtime error: |^fatal error: |SIG(SEGV|BUS|ILL|FPE)|` + unmappedFault + `|` +
		`(close of|send on) (closed|nil) channel|assignment to entry in nil map|negative WaitGroup counter|` +
		`Java Runtime|NullPointerException|Sanitizer| has overflowed its stack`)},
}

// stops reports whether the crash is a panic, an exception or a fatal error, and not a race or corruption.
func (c Crash) stops() bool {
	return strings.HasPrefix(c.Kind(), "panic") || strings.HasPrefix(c.Kind(), "fatal")
}

// Deliberate reports whether the program has given up: by an explicit panic, an exception or a logged fatal error.
func (c Crash) Deliberate() bool {
	for _, a := range accidents {
		if c.Says(a.pattern) {
			return false
		}
	}
	return c.stops()
}

// Accidental reports whether a line is part of the report of a crash that is not deliberate.
func Accidental(line string) bool {
	return !Crash{What: history.Alarm{What: "panic", Line: line}}.Deliberate()
}

// kindWords is how many words of a formatted message are its kind. A function can give up for several reasons, but the
// later words of a message are likely to be data.
const kindWords = 3

// kind says in a few words how the program crashed.
func (c Crash) kind() string {
	if c.Kind() == history.AlarmException {
		exception, _, _ := strings.Cut(cmp.Or(c.Stack.Detail, c.What.Line), ":")
		return prose.Slug(exception[strings.LastIndex(exception, ".")+1:])
	}
	for _, a := range accidents {
		if a.kind != "" && c.Says(a.pattern) {
			return a.kind
		}
	}

	text := c.text()
	if _, value, ok := strings.Cut(text, recoveredPanic); ok { // the client's address comes first
		_, text, _ = strings.Cut(value, " ")
	}
	text = panicNoise.ReplaceAllString(text, "")
	words := Masked(text)
	constant := strings.HasPrefix(text, "{") || strings.HasPrefix(text, rustPanic) || !c.Deliberate()
	if onlyFile := strings.HasSuffix(c.Stack.Frames[0], ".rs"); !constant && !onlyFile {
		words = firstWords(words, kindWords)
	}
	return cmp.Or(words, "panic")
}

var (
	// jsonMessage matches the message of a JSON log line, which may be cut off.
	jsonMessage = regexp.MustCompile(`"(?:msg|message|@message)":"((?:[^"\\]|\\.)*)`)
	// varying matches words with digits, which differ from run to run: times, indices, addresses and node names.
	// It also matches the month of a date.
	varying = regexp.MustCompile(`\w*\d\w*|\b(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) +\d+\b`)
	// data matches the other parts of a message that can differ: quoted text, UUIDs and other hexadecimal IDs, paths and
	// URLs, and values after an equals sign.
	data = regexp.MustCompile(`\\"[^"]*\\"|"(?:[^"\\]|\\.)*"|\B'[^']*'\B|` +
		`(?i:\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b|\b[0-9a-f]{8,}\b)|[^\s(\[]*/[^\s)\]]*|\b=[^\s=]\S*`)
	// nameOf matches the word after a noun that usually introduces a name.
	nameOf = regexp.MustCompile(`(?i)\b(key|prefix|id|name|user|file|table|bucket|topic|queue):? +(\S+)`)
	// notAName matches the words that continue a sentence about such a noun.
	notAName = regexp.MustCompile(`(?i)^(is|was|has|does|not|already|must|cannot|of|in|for|from|to|and|or)$`)
	// errno matches the only text with a slash that is no path.
	errno = strings.NewReplacer("nput/output", "nput output", "i/o ", "i o ", "I/O ", "I O ")
)

// message returns the message of a JSON log line, and any other line as it is.
func message(line string) string {
	if m := jsonMessage.FindStringSubmatch(line); m != nil {
		return m[1]
	}
	return line
}

// Masked returns the first words of a log line, without keys, paths and IDs, for a signature.
func Masked(line string) string {
	const placeholder = " 0 " // Gist drops it, and it keeps the next word from being taken for a name
	text := data.ReplaceAllString(errno.Replace(message(line)), placeholder)
	return Gist(nameOf.ReplaceAllStringFunc(text, func(match string) string {
		m := nameOf.FindStringSubmatch(match)
		if notAName.MatchString(m[2]) {
			return match
		}
		return m[1]
	}))
}

// Gist returns the first words of a log line that have no digits. Stored signatures are made of it, so it must not
// change.
func Gist(line string) string {
	return firstWords(prose.Slug(varying.ReplaceAllString(message(line), " ")), 12)
}

func firstWords(slug string, n int) string {
	words := strings.Split(slug, "-")
	return strings.Join(words[:min(len(words), n)], "-")
}
