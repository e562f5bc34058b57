package reproducer

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/bugreport"
	"github.com/sunder-dev/sunder/reports"
)

// A Result is a reproducer with its evidence.
type Result struct {
	Reproducer
	// Hit is a try of it that has shown the finding. It is zero if nothing has reproduced that.
	Hit Try
	// Doubtful names the parts that remain, although no try has shown that they are necessary.
	Doubtful []string
	// Made counts all tries.
	Made int

	round round
}

// Write writes the reproducer, and the report for the server's maintainers, into a directory.
func (r Result) Write(dir string) error {
	if err := r.Reproducer.Write(filepath.Join(dir, File)); err != nil {
		return err
	}
	report := bugreport.Report{
		Dir: r.Hit.Dir, Signature: r.Hit.Hit, Settings: r.withoutSecrets().Settings(),
		Hits: r.Rate.Hits, Tries: r.Rate.Tries, Necessary: r.Necessary,
	}
	if len(r.round.steps) > 0 {
		report.Steps, report.Every = r.round.schedule()
	}
	var text strings.Builder
	if err := report.Write(&text); err != nil {
		return fmt.Errorf("write %s: %w", bugreport.File, err)
	}
	return reports.ReplaceFile(filepath.Join(dir, bugreport.File), func(w io.Writer) error {
		_, err := io.WriteString(w, r.Mask(text.String()))
		return err
	})
}
