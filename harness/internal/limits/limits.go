// Package limits has the limits on sunder's input. They are well above real use, and keep a damaged or generated file
// from exhausting the machine. docs/reference/files.md lists them for users.
package limits

import "fmt"

// Limits of a test.
const (
	Nodes   = 1000
	Clients = 10_000
	// Keys are those that a workload uses at a time, and Faults those of a schedule.
	Keys   = 1_000_000
	Faults = 500_000
)

// Limits of a history, in any format.
const (
	// HistoryBytes is the size after decompression.
	HistoryBytes int64 = 32 << 30
	// EventBytes is the size of a line, or of an operation in EDN or JSON with the blanks and comments before it.
	EventBytes = 16<<20 - 1
	// EventFields is the number of fields of an operation in EDN or JSON.
	EventFields = 1000
	// ValueDepth is the nesting of a value.
	ValueDepth = 200
	// KeyDepth is the nesting of EDN maps within keys. Such a key becomes a JSON string, so each level doubles the
	// length of the escapes in it.
	KeyDepth = 4
)

// Limits of a compressed history. At every point, the output may be FreeExpansion bytes plus a multiple of the input
// read so far. Most histories expand about 10 times. Reads of a large set expand most, because each repeats the last.
const (
	FreeExpansion = 4 << 20
	GzipRatio     = 200
	ZstdRatio     = 2000
	// ZstdWindow is the default limit of the zstd command.
	ZstdWindow = 128 << 20
	// Layers is how often a file may have been compressed.
	Layers = 2
)

// Limits of suites, target files, schedules and sunder.yaml.
const (
	// FileBytes applies to a schedule in JSON: that of a long run is large, but needs no YAML parser.
	FileBytes = 64 << 20
	YAMLBytes = 512 << 10
	// YAMLDepth is low because the parser's memory grows with the square of the depth.
	YAMLDepth = 100
	// YAMLKeys applies to one mapping, because the parser's time grows with the square of its keys.
	YAMLKeys = 5000
	// YAMLExpandedBytes is the size with each alias replaced by its value.
	YAMLExpandedBytes = 32 << 20
)

// Errors for histories beyond a limit.
var (
	ErrHistoryBytes = fmt.Errorf("the history is larger than the limit of %d GiB", HistoryBytes>>30)
	ErrLineBytes    = fmt.Errorf("the line is longer than the limit of %d MiB", (EventBytes+1)>>20)
	ErrEventBytes   = fmt.Errorf("the operation is longer than the limit of %d MiB", (EventBytes+1)>>20)
	ErrEventFields  = fmt.Errorf("the operation has more than %d fields", EventFields)
	ErrValueDepth   = fmt.Errorf("values are nested more than %d deep", ValueDepth)
)

// TooDeep reports whether a JSON text is nested more than [ValueDepth] deep. The text need not be valid.
func TooDeep(text []byte) bool {
	if len(text) <= ValueDepth {
		return false
	}
	depth := 0
	for i := 0; i < len(text) && depth <= ValueDepth; i++ {
		switch text[i] {
		case '[', '{':
			depth++
		case ']', '}':
			depth--
		case '"':
			for i++; i < len(text) && text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
		}
	}
	return depth > ValueDepth
}
