package harness

import (
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// The names of files in a run directory.
//
// Deprecated: Use [history.File], [history.TestFile] and [history.LogDir].
const (
	HistoryFile = history.File
	TestFile    = history.TestFile
	LogDir      = history.LogDir
)

// ErrMismatch proves that a compare-and-set found another value.
//
// Deprecated: Use a [target.Refusal] with the reason [history.Mismatch].
var ErrMismatch = target.ErrMismatch //nolint:staticcheck // both are deprecated

// Found is an [ErrMismatch] with the value that the target found.
//
// Deprecated: Use a [target.Refusal] with Found and Known.
type Found = target.Found //nolint:staticcheck // both are deprecated
