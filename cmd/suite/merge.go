package suite

import (
	"context"

	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/reports"
)

// Part is the output directory of a suite or of one shard.
type Part struct{ part record.Part }

// Dir returns the part's directory.
func (p Part) Dir() string { return p.part.Dir }

// ReadParts reads the output directories of suites, or directories that contain them. A missing or repeated directory
// is an error. A directory without results, as a killed suite leaves, is not: [Merge] reports it as an outcome. Several
// parts may be attempts of one shard, provided that they have the same tests.
func ReadParts(dirs []string) (parts []Part, err error) {
	loaded, err := record.LoadParts(context.Background(), record.Machine{}, dirs)
	for _, p := range loaded {
		parts = append(parts, Part{p})
	}
	return parts, err
}

// Merge copies the run directories of the parts to out, and combines their outcomes. A test that ran in several
// attempts of a shard gets its worst outcome, so that a retry cannot hide a failure. It is an error if out and a part
// contain each other.
func Merge(out string, parts []Part) (joined reports.Suite, err error) {
	var loaded []record.Part
	for _, p := range parts {
		loaded = append(loaded, p.part)
	}
	if err := record.CheckMerge(out, loaded); err != nil {
		return joined, err
	}

	d, err := record.Open(context.Background(), record.Machine{}, out)
	if err != nil {
		return joined, err
	}
	joined = d.Merge(context.Background(), loaded, nil, nil).Suite
	return joined, d.Close()
}
