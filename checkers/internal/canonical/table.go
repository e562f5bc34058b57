package canonical

import (
	"errors"
	"strconv"

	"github.com/sunder-dev/sunder/harness/history"
)

// ID identifies a JSON value within a [Table]. Equal values have the same ID.
type ID uint64

// Null is the ID of null. A natural number below it is its own ID. All other values get greater IDs from a [Table].
const Null ID = 1 << 63

// Table assigns IDs to JSON values. The zero Table is ready to use.
type Table struct {
	ids   map[string]ID // by every spelling seen so far
	texts []string
	bytes int
}

var errExtreme = errors.New("a number has an exponent beyond a million and cannot be compared")

// ID returns the ID of a JSON value. An empty text is null.
func (t *Table) ID(text []byte) (ID, error) {
	if id, ok := natural(text); ok {
		return id, nil
	}
	if id, ok := t.ids[string(text)]; ok {
		return id, nil
	}
	normal, ok := Of(history.ValueOf(text))
	if !ok {
		return 0, errExtreme
	}
	if t.ids == nil {
		t.ids = map[string]ID{"": Null}
	}
	id, ok := natural([]byte(normal))
	if !ok {
		id, ok = t.ids[normal]
		if !ok {
			t.texts = append(t.texts, normal)
			id = Null + ID(len(t.texts))
			t.remember(normal, id)
		}
	}
	if normal != string(text) {
		t.remember(string(text), id)
	}
	return id, nil
}

func (t *Table) remember(text string, id ID) {
	const entryBytes = 96
	t.ids[text] = id
	t.bytes += len(text) + entryBytes
}

// Growth returns the number of bytes by which the table has grown since the last call.
func (t *Table) Growth() (bytes int) {
	bytes, t.bytes = t.bytes, 0
	return bytes
}

// Text returns a value as JSON.
func (t *Table) Text(id ID) string {
	switch {
	case id < Null:
		return strconv.FormatUint(uint64(id), 10)
	case id == Null:
		return "null"
	}
	return t.texts[id-Null-1]
}

// natural parses the numbers that [Of] writes as plain digits.
func natural(text []byte) (n ID, ok bool) {
	if len(text) == 0 || len(text) > maxPlainZeros {
		return 0, false
	}
	for _, c := range text {
		if c-'0' > 9 {
			return 0, false
		}
		n = n*10 + ID(c-'0')
	}
	return n, true
}
