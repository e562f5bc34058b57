package serial

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/checkers/internal/canonical"
	"github.com/sunder-dev/sunder/harness/foreign"
)

// Limits on what a message shows: the characters of a value, and the last elements of a list.
const (
	maxValueText = 60
	maxListed    = 6
)

func (t *Transactions) valueText(id canonical.ID) string {
	return foreign.Clip(t.values.Text(id), maxValueText)
}

// keyText returns the name of a key, without quotes if it needs no escapes.
func (t *Transactions) keyText(k int32) string {
	text := t.valueText(t.keys[k].name)
	if plain, err := strconv.Unquote(text); err == nil && plain != "" && !strings.Contains(text, `\`) {
		return plain
	}
	return text
}

func (t *Transactions) versionText(v int32) string {
	value := t.versions[v].value
	if t.isInitial(v) && value == canonical.Null {
		return "nothing"
	}
	return t.valueText(value)
}

func (t *Transactions) listText(elements []int32) string {
	if len(elements) == 0 {
		return "nothing"
	}
	var words []string
	if more := len(elements) - maxListed; more > 0 {
		words, elements = append(words, "…"), elements[more:]
	}
	for _, v := range elements {
		words = append(words, t.versionText(v))
	}
	return "[" + strings.Join(words, " ") + "]"
}

func (t *Transactions) resultText(o op) string {
	if t.registers {
		return t.versionText(o.version)
	}
	return t.listText(t.elements(o))
}

func (t *Transactions) opText(o op) string {
	switch key := t.keyText(o.key); {
	case o.write && t.registers:
		return fmt.Sprintf("write %s to %s", t.versionText(o.version), key)
	case o.write:
		return fmt.Sprintf("append %s to %s", t.versionText(o.version), key)
	case o.answered():
		return fmt.Sprintf("read %s: %s", key, t.resultText(o))
	default:
		return "read " + key
	}
}

func (t *Transactions) wrote() string {
	if t.registers {
		return "wrote"
	}
	return "appended"
}

// Words describes transaction n in the context of the transactions in among. It omits operations on keys that none of
// the others uses, and notes the omission.
func (t *Transactions) Words(n int, among []int) string {
	shared := map[int32]bool{}
	for _, other := range among {
		if other != n {
			for _, o := range t.All[other].ops {
				shared[o.key] = true
			}
		}
	}
	var words []string
	for _, o := range t.All[n].ops {
		if len(shared) == 0 || shared[o.key] {
			words = append(words, t.opText(o))
		}
	}
	if len(words) < len(t.All[n].ops) {
		words = append(words, "and more to other keys")
	}
	return strings.Join(words, "; ")
}
