package targettest

import (
	"errors"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// model is the state of a store with revisions that has a single client, and whose leases do not expire.
type model struct {
	mvcc.Store
	past      map[int64]*mvcc.Store // by revision
	leases    map[int64]bool
	compacted int64
}

func newModel(revision int64) *model {
	m := &model{Revision: revision, past: map[int64]*mvcc.Store{}, leases: map[int64]bool{}}
	m.past[revision] = m.Clone()
	return m
}

// reasons returns the reasons for which the store must refuse an operation. It may give any of them.
func (m *model) reasons(op mvcc.Op) (all []string) {
	all = op.Flaws()
	because := func(holds bool, reason string) {
		if holds {
			all = append(all, reason)
		}
	}
	switch {
	case op.Put != nil:
		_, err := m.Clone().Apply(op)
		because(errors.Is(err, mvcc.ErrNoKey), history.NoKey)
		because(op.Put.Lease != 0 && !m.leases[op.Put.Lease], history.NoLease)
	case op.Range != nil:
		because(op.Range.Revision > m.Revision, history.FutureRevision)
		because(op.Range.Revision > 0 && op.Range.Revision < m.compacted, history.Compacted)
	case op.Txn != nil:
		compared, _ := m.Apply(mvcc.Op{Txn: &mvcc.Txn{If: op.Txn.If}}) // the comparisons are valid
		for _, inner := range taken(op.Txn, compared) {
			all = append(all, m.reasons(inner)...)
		}
	case op.Compact > 0:
		because(op.Compact > m.Revision, history.FutureRevision)
		because(op.Compact <= m.compacted, history.Compacted)
	case op.Grant != nil:
		because(m.leases[op.Grant.ID], history.Taken)
	case op.Revoke != nil:
		because(!m.leases[op.Revoke.ID], history.NoLease)
	case op.KeepAlive != nil:
		because(!m.leases[op.KeepAlive.ID], history.Gone)
	case op.TimeToLive != nil:
		because(!m.leases[op.TimeToLive.ID], history.Gone)
	}
	return all
}

func taken(t *mvcc.Txn, r mvcc.Result) []mvcc.Op {
	if r.Succeeded {
		return t.Then
	}
	return t.Else
}

// do applies an operation that the store has accepted, and returns an error if the store's result is wrong.
func (m *model) do(op mvcc.Op, got mvcc.Result) error {
	switch {
	case op.Grant != nil:
		m.leases[op.Grant.ID] = op.Grant.ID != 0
	case op.Revoke != nil:
		delete(m.leases, op.Revoke.ID)
		m.End(op.Revoke.ID)
	case op.Compact > 0:
		m.compacted = op.Compact
	case op.TimeToLive != nil && op.TimeToLive.Keys:
		if want := m.Under(op.TimeToLive.ID); !slices.Equal(slices.Sorted(slices.Values(got.Keys)), want) {
			return fmt.Errorf("it lists the keys %q, and the lease has %q", got.Keys, want)
		}
	case op.KeepAlive != nil || op.TimeToLive != nil:
	case op.Range != nil && op.Range.Revision > 0:
		if then := m.past[op.Range.Revision]; then != nil {
			return compare(then, op, got)
		}
	default:
		if err := compare(&m.Store, op, got); err != nil {
			return err
		}
	}
	m.past[m.Revision] = m.Clone()
	return nil
}

func compare(s *mvcc.Store, op mvcc.Op, got mvcc.Result) error {
	want, err := s.Apply(op)
	if err != nil {
		return err
	}
	if text := want.Differs(op, got); text != "" {
		return errors.New(text)
	}
	if op.Changes(got) != op.Changes(want) {
		return fmt.Errorf("its answer does not tell whether it changed something: %+v", got)
	}
	return nil
}
