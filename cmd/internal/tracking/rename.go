package tracking

import (
	"cmp"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
)

// renamed returns copies of the rows of earlier nights under tonight's signatures. found has a row for each of those.
//
// A crash whose former signature has only its message continues as the one that its example shows again, or else as
// the first with that message. Any other crash with that message is new. Until then the old signature stays, and no run
// with such a crash is clean.
func (n *Night) renamed(found Rows) (rows Rows) {
	for _, r := range n.Rows {
		rows = append(rows, r.Clone())
	}

	for i := range rows {
		r := &rows[i]
		for _, f := range slices.Clone(r.Findings) {
			heir := n.heirOf(r.Target, f, found)
			if heir == "" {
				continue
			}
			if !rows.Has(r.Target, heir) {
				r.rename(f.Signature, heir)
			}
			rows.replace(r.Target, f.Signature, heir)
		}
	}
	return slices.DeleteFunc(rows, func(r Row) bool { return len(r.Findings) == 0 })
}

// heirOf returns the signature under which a finding continues, or "" if that is its own.
func (n *Night) heirOf(target string, f Finding, found Rows) (name string) {
	if n.hits[findingKey{target, f.Signature}] != nil {
		return ""
	}
	for _, r := range found {
		heir := r.Findings[0]
		if r.Target != target || !slices.Contains(heir.Formerly, f.Signature) {
			continue
		}
		if slices.ContainsFunc(n.hitsOf(r), func(h Hit) bool { return h.Run.Of == f.Example.ID }) {
			return heir.Signature
		}
		if history.RetiredSignature(f.Signature) { // otherwise it may be another violation, which tonight did not show
			name = cmp.Or(name, heir.Signature)
		}
	}
	return name
}

func (r *Row) rename(former, heir string) {
	for i, f := range r.Findings {
		if f.Signature == former {
			r.Findings[i].Signature = heir
		}
	}
	for _, e := range r.Examples() {
		if e.Signature == former {
			e.Signature = heir
		}
	}
}

// replace notes that a finding continues as another, and removes it. One crash could have several signatures.
func (rows Rows) replace(target, former, heir string) {
	for i := range rows {
		r := &rows[i]
		if r.Target != target {
			continue
		}
		r.Findings = slices.DeleteFunc(r.Findings, func(f Finding) bool { return f.Signature == former })
		for k, f := range r.Findings {
			if f.Signature == heir {
				r.Findings[k].Replaces = append(slices.Clip(f.Replaces), former)
			}
		}
	}
}
