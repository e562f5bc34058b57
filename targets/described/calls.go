package described

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/target"
)

// The values of the field serves.
const (
	servesAll    = "all"
	servesLeader = "leader"
	servesByKey  = "by-key"
)

// checkCalls checks that the description has exactly one way for clients to call members.
func (d *Description) checkCalls() (field string, err error) {
	if field, err := d.Driver.checkOperations(); err != nil {
		return "driver." + field, err
	}
	byHTTP := d.Read.Method != "" || d.Write.Method != "" || d.CAS != nil || d.Delete != nil
	switch {
	case d.Driver != nil && d.Maelstrom != "":
		return "maelstrom", errors.New("a program for Maelstrom needs no driver")
	case byHTTP && d.Driver.calls():
		return "driver", errors.New("a driver cannot be combined with the fields read, write, cas and delete, " +
			"unless its only operations are status, transfer, snapshot, add and remove")
	case !byHTTP && d.Driver != nil && !d.Driver.calls():
		return "driver.operations", errors.New("a driver without calls of clients needs the HTTP requests read and write")
	case byHTTP && d.Maelstrom != "":
		return "maelstrom", errors.New("a program for Maelstrom cannot have the HTTP requests read, write, cas and delete")
	case !slices.Contains([]string{"", servesAll, servesLeader, servesByKey}, d.Serves):
		return "serves", fmt.Errorf("%q is not one of %s, %s and %s", d.Serves, servesAll, servesLeader, servesByKey)
	case d.Serves == servesByKey && (d.Status != nil || d.Claim != "" || d.Driver.understands(opStatus)):
		return "serves", errors.New("each shard has its own leader, so by-key cannot be combined with a status or a claim")
	case d.Maelstrom != "" && d.Image != "":
		return "image", errors.New("a program for Maelstrom cannot run in a container")
	case d.Maelstrom != "" && d.Status != nil:
		return "status", errors.New("a program for Maelstrom has no status")
	case d.Maelstrom != "" && d.Ready != "":
		return "ready", errors.New("a program for Maelstrom is ready once it has answered init")
	case d.Maelstrom != "" && d.Maelstrom != linKV && transacts[d.Maelstrom] == "":
		return "maelstrom", fmt.Errorf("unknown workload %q; choose from %s, %s and %s", d.Maelstrom,
			linKV, txnListAppend, txnRWRegister)
	case d.Status != nil && d.Driver.understands(opStatus):
		return "status", errors.New("use either an HTTP status or the driver's status operation")
	}
	return "", nil
}

// requests returns the HTTP requests of clients, by field name.
func (d *Description) requests() map[string]*Request {
	if d.Driver.calls() {
		return nil
	}
	all := map[string]*Request{"read": &d.Read, "write": &d.Write}
	if d.CAS != nil {
		all["cas"] = d.CAS
	}
	if d.Delete != nil {
		all[opDelete] = d.Delete
	}
	return all
}

// clientCapabilities returns what clients can do.
func (d *Description) clientCapabilities() (can []capability.Name) {
	if made, ok := transacts[d.Maelstrom]; ok {
		return []capability.Name{made}
	}
	if !d.Driver.calls() {
		if can = append(can, capability.KV); d.CAS != nil {
			can = append(can, capability.CAS)
		}
		if d.Delete != nil {
			can = append(can, capability.Delete)
		}
	}
	for _, op := range driverOperations {
		if d.Driver.understands(op.name) {
			can = append(can, op.can...)
		}
	}
	return can
}

// clientsCan reports whether clients have any of the capabilities.
func (d *Description) clientsCan(names ...capability.Name) bool {
	return len(capability.Missing(names, d.clientCapabilities())) < len(names)
}

// workloads returns the workload of a default run, or nil for the command line's default, which uses registers.
func (d *Description) workloads() []string {
	promise := cmp.Or(d.Promise, target.Linearizable)
	ofKeys, ofTransactions := slices.Contains(keyPromises, promise), slices.Contains(transactionPromises(), promise)
	switch {
	case d.clientsCan(capability.KV) && ofKeys:
		return nil
	case d.clientsCan(capability.Txn) && ofTransactions:
		return []string{"append"}
	case d.Maelstrom == txnRWRegister:
		return []string{"wr"}
	case d.clientsCan(capability.Bank) && ofTransactions:
		return []string{"bank"}
	case d.clientsCan(capability.Set):
		return []string{"set"}
	}
	return []string{"counter"}
}
