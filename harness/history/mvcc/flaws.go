package mvcc

import "slices"

// The reasons for which a store refuses a request whatever its state. They are recorded as the error of the call.
const (
	EmptyKey      = "empty key"
	ValueProvided = "value provided" // by a put that keeps the value
	LeaseProvided = "lease provided" // by a put that keeps the lease
	DuplicateKey  = "duplicate key"  // see [Op.Overlaps]
	TooManyOps    = "too many operations"
	TooLarge      = "too large"
	TTLTooLarge   = "TTL too large"
	EmptyRange    = "empty range" // of a watch
)

// The limits of etcd, unless its flags change them.
const (
	// MaxOps limits the comparisons and each branch of a transaction. A nested transaction may use only the remainder
	// of its parent's limit.
	MaxOps = 128
	// MaxBytes bounds the size of a request that writes.
	MaxBytes = 1536 << 10
	// MaxTTL bounds the TTL of a lease, in seconds.
	MaxTTL = 9_000_000_000
)

// Flaws returns the reasons for which a store must refuse an operation whatever its state. It may give any of them.
// Both branches of a transaction count. The size of a request is taken to be that of the values that it sets.
func (o Op) Flaws() []string {
	reasons := o.fieldFlaws(MaxOps)
	if len(o.Overlaps()) > 0 {
		reasons = append(reasons, DuplicateKey)
	}
	size := 0
	for _, w := range o.writes() {
		if w.Put != nil {
			size += Size(w.Put.Value)
		}
	}
	if size > MaxBytes {
		reasons = append(reasons, TooLarge)
	}
	slices.Sort(reasons)
	return slices.Compact(reasons)
}

func (o Op) fieldFlaws(maxOps int) (reasons []string) {
	flag := func(flawed bool, reason string) {
		if flawed {
			reasons = append(reasons, reason)
		}
	}
	switch {
	case o.Put != nil:
		flag(o.Put.Key == "", EmptyKey)
		flag(o.Put.KeepValue && o.Put.Value != "", ValueProvided)
		flag(o.Put.KeepLease && o.Put.Lease != 0, LeaseProvided)
	case o.Delete != nil:
		flag(o.Delete.Key == "", EmptyKey)
	case o.Range != nil:
		flag(o.Range.Key == "", EmptyKey)
	case o.Txn != nil:
		n := max(len(o.Txn.If), len(o.Txn.Then), len(o.Txn.Else))
		flag(n > maxOps, TooManyOps)
		for _, c := range o.Txn.If {
			flag(c.Key == "", EmptyKey)
		}
		for _, inner := range slices.Concat(o.Txn.Then, o.Txn.Else) {
			reasons = append(reasons, inner.fieldFlaws(maxOps-n)...)
		}
	case o.Grant != nil:
		flag(o.Grant.TTL > MaxTTL, TTLTooLarge)
	case o.Watch != nil:
		flag(o.Watch.End != "" && o.Watch.End != "\x00" && o.Watch.Key >= o.Watch.End, EmptyRange)
	}
	return reasons
}

// Overlap is a put, and another put or a delete of the same key, that one transaction can both execute.
type Overlap struct {
	Earlier, Later Op
	// Siblings says that they are in two nested transactions of the same branch.
	Siblings bool
}

// Overlaps returns the pairs of writes that break the rule that a transaction modifies a key only once. Deletes may
// overlap each other, and so may the two branches of a transaction.
func (o Op) Overlaps() (all []Overlap) {
	if o.Txn == nil {
		return nil
	}
	for _, ops := range [][]Op{o.Txn.Then, o.Txn.Else} {
		writes := make([][]Op, len(ops))
		for j, op := range ops {
			all, writes[j] = append(all, op.Overlaps()...), op.writes()
			for _, later := range writes[j] {
				for i := range j {
					for _, earlier := range writes[i] {
						if earlier.overwrites(later) || later.overwrites(earlier) {
							all = append(all, Overlap{earlier, later, ops[i].Txn != nil && op.Txn != nil})
						}
					}
				}
			}
		}
	}
	return all
}

// overwrites reports whether a write covers the key of a put.
func (o Op) overwrites(put Op) bool {
	return put.Put != nil && (o.Put != nil && o.Put.Key == put.Put.Key || o.Delete != nil && o.Delete.Has(put.Put.Key))
}

// writes returns the puts and deletes of an operation, in both branches and at any depth.
func (o Op) writes() (all []Op) {
	switch {
	case o.Put != nil || o.Delete != nil:
		return []Op{o}
	case o.Txn != nil:
		for _, inner := range slices.Concat(o.Txn.Then, o.Txn.Else) {
			all = append(all, inner.writes()...)
		}
	}
	return all
}
