package search

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/kballard/go-shellquote"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/reports"
)

// MergeLedgers merges the ledgers of those directories that have one. It returns nil if none has.
func MergeLedgers(dirs []string) (merged *ledger.Ledger, err error) {
	for _, dir := range dirs {
		switch l, err := ledger.Read(dir); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return nil, err
		case merged == nil:
			merged = l
		default:
			if err := merged.Merge(l); err != nil {
				return nil, fmt.Errorf("%s: %w; merge the searches of each target apart", dir, err)
			}
		}
	}
	return merged, nil
}

// Relocate points the commands of findings to the files that a merge has copied into out.
func Relocate(out string, l *ledger.Ledger, result reports.Suite) {
	move := func(command, dir string) string {
		dir, _, _ = strings.Cut(dir, string(filepath.Separator))
		if _, err := os.Stat(filepath.Join(out, dir)); dir == "" || err != nil {
			return command
		}
		words, err := shellquote.Split(command)
		if err != nil {
			return command
		}
		for i, word := range words {
			if before, rest, found := strings.Cut(word, "/"+dir+"/"); found {
				flag := ""
				if strings.HasPrefix(before, "--") {
					flag = before[:strings.Index(before, "=")+1]
				}
				word = flag + filepath.Join(out, dir, rest)
			}
			words[i] = child.Quote(word)
		}
		return strings.Join(words, " ")
	}
	for signature, f := range l.Findings {
		f.Command = move(f.Command, f.Dir)
		if f.Replay != nil {
			f.Replay.Command = move(f.Replay.Command, f.Dir)
		}
		l.Findings[signature] = f
	}
	for i, o := range result.Outcomes {
		result.Outcomes[i].Command = move(o.Command, o.Dir)
	}
}
