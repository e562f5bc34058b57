package page

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/consistency"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/internal/rejected"
)

// porcupineTime limits how long the visualization may delay a report.
const porcupineTime = 20 * time.Second

// porcupineLink is the report's link to Porcupine's visualization. If Err is set, the report shows that instead.
type porcupineLink struct {
	File, Key string
	Err       error
}

// writePorcupine writes the visualization of the first key that Porcupine rejected. It returns nil if there is none.
func writePorcupine(r reports.Run) *porcupineLink {
	path := filepath.Join(r.Dir, reports.PorcupineFile)
	_ = os.Remove(path) // an earlier check may have had other results; nothing links to a file that stays
	proofs := rejected.Proofs(r.Results)
	if len(proofs) == 0 {
		return nil
	}

	key := r.History.Call(proofs[0].Ops[0].Index).Key() // the proof's own is clipped
	options := checking.Options{Time: porcupineTime, Initial: proofs[0].Initial}
	err := reports.ReplaceFile(path, func(w io.Writer) error {
		page, _, err := consistency.Visualize(context.Background(), r.History, &key, options)
		if err == nil {
			_, err = io.WriteString(w, page)
		}
		return err
	})
	return &porcupineLink{reports.PorcupineFile, proofs[0].Subject(), err}
}
