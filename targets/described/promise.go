package described

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/target"
)

// Promise implements [target.ConsistencyReporter].
func (t *Target) Promise() string {
	promise := cmp.Or(t.description.Promise, target.Linearizable)
	if _, ok := transacts[t.description.Maelstrom]; ok && promise == target.Linearizable {
		return string(serial.StrictSerializable) // its name for transactions
	}
	return promise
}

// checkPromise checks that the promise is one that the description's operations can test.
func (d *Description) checkPromise() (field string, err error) {
	known, subject := []string{target.Linearizable, target.Sequential, target.Eventual}, "single keys"
	if _, ok := transacts[d.Maelstrom]; ok {
		known, subject = known[:1], "transactions"
		for _, m := range serial.Models() {
			known = append(known, string(m))
		}
	}
	if d.Promise != "" && !slices.Contains(known, d.Promise) {
		err = fmt.Errorf("%q is not a promise about %s; choose from %s", d.Promise, subject, strings.Join(known, ", "))
	}
	return "promise", err
}
