package reproducer

import "github.com/sunder-dev/sunder/harness/history"

// This file has all that is known about the reproducers of earlier releases, except for their numbered failpoints,
// which only a run can name.

// migrate gives the nemesis its current name.
func (r *Reproducer) migrate() { r.Nemesis = history.CurrentNemesis(r.Nemesis) }

// formerChecksum is the checksum of a rate that was measured under the former name of the nemesis. The reader cannot
// replace it, because it covers files that are located later.
func (r Reproducer) formerChecksum() string {
	r.Nemesis = history.FormerNemesis(r.Nemesis)
	return r.checksum()
}
