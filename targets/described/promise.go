package described

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/target"
)

// Promise implements [target.ConsistencyReporter].
func (t *Target) Promise() string {
	promise := cmp.Or(t.description.Promise, target.Linearizable)
	if !t.description.hasKeys() && promise == target.Linearizable {
		return string(serial.StrictSerializable) // its name for transactions
	}
	return promise
}

// MajorityServes implements [target.MajorityServer].
func (t *Target) MajorityServes() bool {
	d := t.description
	if d.Majority != nil {
		return *d.Majority
	}
	return d.allVote() && d.Serves != servesByKey
}

// checkMajority refuses the promise for a sharded system, in which each key has its own replicas.
func (d *Description) checkMajority() (field string, err error) {
	if d.Majority != nil && *d.Majority && d.Serves == servesByKey {
		err = errors.New(`with "serves: by-key", a majority of the members need not have every key`)
	}
	return "majority", err
}

// hasKeys reports whether clients have operations on single keys.
func (d *Description) hasKeys() bool {
	return d.clientsCan(capability.KV, capability.Set, capability.Counter)
}

// keyPromises are the promises about single keys.
var keyPromises = []string{target.Linearizable, target.Sequential, target.Eventual}

// transactionPromises returns the promises about transactions. The first is also one about single keys.
func transactionPromises() []string {
	all := []string{target.Linearizable}
	for _, m := range serial.Models() {
		all = append(all, string(m))
	}
	return all
}

// checkPromise checks that the promise is one that the description's operations can test.
func (d *Description) checkPromise() (field string, err error) {
	known, subject := keyPromises, "single keys"
	switch {
	case !d.hasKeys():
		known, subject = transactionPromises(), "transactions"
	case d.clientsCan(capability.Txn, capability.Bank):
		known, subject = slices.Concat(known, transactionPromises()[1:]), "single keys or transactions"
	}
	if d.Promise != "" && !slices.Contains(known, d.Promise) {
		err = fmt.Errorf("%q is not a promise about %s; choose from %s", d.Promise, subject, strings.Join(known, ", "))
	}
	if d.clientsCan(capability.Delete) && (d.Promise == target.Sequential || d.Promise == target.Eventual) {
		err = errors.New("only the checker of linearizability can judge deletes; remove delete")
	}
	return "promise", err
}
