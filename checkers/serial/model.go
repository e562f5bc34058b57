package serial

import (
	"fmt"
	"slices"
	"strings"
)

// Model is a consistency model for transactions, by Elle's name.
type Model string

// The models.
const (
	ReadUncommitted                Model = "read-uncommitted"
	ReadCommitted                  Model = "read-committed"
	SnapshotIsolation              Model = "snapshot-isolation"
	RepeatableRead                 Model = "repeatable-read"
	Serializable                   Model = "serializable"
	StrongSessionSnapshotIsolation Model = "strong-session-snapshot-isolation"
	StrongSessionSerializable      Model = "strong-session-serializable"
	StrongSnapshotIsolation        Model = "strong-snapshot-isolation"
	StrictSerializable             Model = "strict-serializable"
)

// isolation says which dependency cycles a model forbids.
type isolation uint8

const (
	uncommitted isolation = iota // cycles of ww
	committed                    // cycles of ww and wr
	snapshot                     // cycles without two adjacent rw
	serial                       // all cycles
)

// ordering says which order of transactions a model must respect, apart from their dependencies.
type ordering uint8

const (
	anyOrder ordering = iota
	sessionOrder
	realTimeOrder
)

// level is the definition of a model.
type level struct {
	isolation isolation
	ordering  ordering
}

// implies reports whether every history that satisfies l also satisfies weaker.
func (l level) implies(weaker level) bool {
	return l.isolation >= weaker.isolation && l.ordering >= weaker.ordering
}

type definition struct {
	model Model
	level level
	noun  string
}

// definitions has every model after those that it implies. Repeatable read differs from serializability only for
// predicate reads, which these transactions do not have.
var definitions = []definition{
	{ReadUncommitted, level{uncommitted, anyOrder}, "read uncommitted"},
	{ReadCommitted, level{committed, anyOrder}, "read committed"},
	{SnapshotIsolation, level{snapshot, anyOrder}, "snapshot isolation"},
	{RepeatableRead, level{serial, anyOrder}, "repeatable read"},
	{Serializable, level{serial, anyOrder}, "serializability"},
	{StrongSessionSnapshotIsolation, level{snapshot, sessionOrder}, "strong session snapshot isolation"},
	{StrongSessionSerializable, level{serial, sessionOrder}, "strong session serializability"},
	{StrongSnapshotIsolation, level{snapshot, realTimeOrder}, "strong snapshot isolation"},
	{StrictSerializable, level{serial, realTimeOrder}, "strict serializability"},
}

// Models returns all models, each after those that it implies.
func Models() []Model { return level{}.models() }

// models returns the models that imply l.
func (l level) models() (all []Model) {
	for _, d := range definitions {
		if d.level.implies(l) {
			all = append(all, d.model)
		}
	}
	return all
}

// ParseModel returns the model with the given name. It accepts strong-serializable, which is Elle's other name for
// [StrictSerializable].
func ParseModel(name string) (Model, error) {
	if name == "strong-serializable" {
		return StrictSerializable, nil
	}
	var names []string
	for _, m := range Models() {
		if string(m) == name {
			return m, nil
		}
		names = append(names, string(m))
	}
	return "", fmt.Errorf("unknown consistency model %q; choose from %s", name, strings.Join(names, ", "))
}

func (m Model) definition() definition {
	if i := slices.IndexFunc(definitions, func(d definition) bool { return d.model == m }); i >= 0 {
		return definitions[i]
	}
	return definition{model: m, noun: string(m)}
}

// Noun returns the model's name for use in a sentence, such as "strict serializability".
func (m Model) Noun() string { return m.definition().noun }
