package described

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/libraries"
)

func (d *Description) checkFunctions() (field string, err error) {
	if len(d.Functions) > 0 && d.Build == nil {
		return "functions", errors.New("only a program that sunder builds has failpoints; use build")
	}
	known := target.InternalOperations()
	for _, operation := range slices.Sorted(maps.Keys(d.Functions)) {
		field := subfield("functions", operation)
		if !slices.Contains(known, operation) {
			return field, fmt.Errorf("unknown operation %q; choose from %s", operation, strings.Join(known, ", "))
		}
		for _, word := range d.Functions[operation] {
			if word == "" || strings.ContainsAny(word, "| ") {
				return field, fmt.Errorf("%q is not a part of a function's name", word)
			}
		}
	}
	return "", nil
}

// OperationFunctions implements [target.OperationLocator] with the field functions, and with what is known of the
// program's Raft library.
func (t *Target) OperationFunctions() map[string][]string {
	d := &t.description
	functions := libraries.Functions(d.Functions)
	if d.Build == nil {
		return functions
	}
	if d.releaseOf(libraries.HashicorpRaft) != "" {
		functions = functions.And(libraries.HashicorpRaftFunctions)
	}
	if slices.ContainsFunc(libraries.EtcdRaft, func(module string) bool { return d.releaseOf(module) != "" }) {
		functions = functions.And(libraries.EtcdRaftFunctions)
	}
	return functions
}

// LogKept implements [target.LogCompactor] with the field log_kept.
func (t *Target) LogKept() uint64 { return t.description.LogKept }
