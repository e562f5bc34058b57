// Package rejected finds the register keys that Porcupine rejected.
package rejected

import "github.com/sunder-dev/sunder/checkers/checking"

// Proofs returns the proofs in the results that Porcupine found not linearizable, one for each key.
func Proofs(results []checking.Result) (proofs []checking.Timeline) {
	for _, r := range results {
		for _, a := range r.Attach {
			if a.Kind != checking.KindTimeline || r.Verdict != checking.Invalid {
				continue
			}
			if t, err := checking.Decode[checking.Timeline](a.Data); err == nil && t.Confirmed && len(t.Ops) > 0 {
				proofs = append(proofs, t)
			}
		}
	}
	return proofs
}
