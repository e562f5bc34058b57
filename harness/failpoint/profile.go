package failpoint

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
)

// A Profile says how often processes of one program have passed each block of its code.
type Profile struct {
	// Program identifies the source of the program.
	Program string `json:"program"`
	// Table describes the blocks; see [Profile.Blocks].
	Table string `json:"table"`
	// Passes has a count for each block, to which a process adds about [MaxPasses] at most.
	Passes []uint32 `json:"passes"`
}

// ProfileFile is the name of the file, in the directory of a run, that has the [Profile] of its members as JSON.
const ProfileFile = "blocks.json"

// A Block is a sequence of statements without a branch.
type Block struct {
	// Function is named as in a failpoint, such as "wal.WAL.Save". File is named as in a stack trace.
	Function, File string
	// ID tells it from the other blocks of its function. Edits of other blocks seldom change it.
	ID string
	// It begins at a line and a column, and ends before another. They count from 1.
	Line, Column, EndLine, EndColumn int
	Statements                       int
}

// Name returns a name that is unique in the program, such as "wal.WAL.Save~block.9f1c2a".
func (b Block) Name() string { return b.Function + "~block." + b.ID }

// Source returns its file and first line, as in [Point].Source.
func (b Block) Source() string { return b.File + ":" + strconv.Itoa(b.Line) }

// Table returns the [Profile].Table of some blocks. It has a line for each function, and an indented one for each
// block.
func Table(blocks []Block) string {
	var text strings.Builder
	var last Block
	for _, b := range blocks {
		if b.Function != last.Function || b.File != last.File {
			fmt.Fprintf(&text, "%s\t%s\n", b.Function, b.File)
		}
		fmt.Fprintf(&text, "\t%s %d %d %d %d %d\n", b.ID, b.Line, b.Column, b.EndLine, b.EndColumn, b.Statements)
		last = b
	}
	return text.String()
}

// Blocks returns the blocks in the order of Passes.
func (p Profile) Blocks() ([]Block, error) {
	blocks := make([]Block, 0, len(p.Passes))
	var b Block
	for line := range strings.Lines(p.Table) {
		function, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		if function != "" {
			b = Block{Function: function, File: rest}
			continue
		}
		b.ID, rest, _ = strings.Cut(rest, " ")
		for _, number := range []*int{&b.Line, &b.Column, &b.EndLine, &b.EndColumn, &b.Statements} {
			var field string
			field, rest, _ = strings.Cut(rest, " ")
			n, err := strconv.ParseUint(field, 10, 24)
			if err != nil {
				return nil, fmt.Errorf("the table of blocks is damaged: %w", err)
			}
			*number = int(n)
		}
		blocks = append(blocks, b)
	}
	if len(blocks) != len(p.Passes) {
		return nil, fmt.Errorf("the table has %d blocks, but there are %d counters", len(blocks), len(p.Passes))
	}
	return blocks, nil
}

// Add adds the counts of another profile. The zero value takes those of any program.
func (p *Profile) Add(other Profile) error {
	if p.Program == "" {
		*p = Profile{Program: other.Program, Table: other.Table, Passes: make([]uint32, len(other.Passes))}
	}
	if other.Program != p.Program || len(other.Passes) != len(p.Passes) {
		return errors.New("the counters belong to different programs")
	}
	for i, n := range other.Passes {
		p.Passes[i] += min(n, math.MaxUint32-p.Passes[i])
	}
	return nil
}

// ReadCounters reads the file that [CountersEnv] has named. It leaves out the large table of a program that the caller
// knows.
func ReadCounters(path, known string) (p Profile, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return p, err
	}
	if len(text) < idBytes {
		return p, fmt.Errorf("%s has no counters", path)
	}
	p.Program = string(text[:idBytes])
	for rest := text[idBytes:]; len(rest) >= counterBytes; rest = rest[counterBytes:] {
		p.Passes = append(p.Passes, binary.NativeEndian.Uint32(rest))
	}
	if p.Program != known {
		text, err = os.ReadFile(path + "." + p.Program)
		p.Table = string(text)
	}
	return p, err
}
