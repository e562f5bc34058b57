package story

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
)

// addLostNames adds the last power failure of a period that undid changes of an involved node's directories. The node
// may have restarted since, but it never got those files back.
func (s *Story) addLostNames(notes *history.Notes, p period) {
	for _, f := range slices.Backward(notes.Faults) {
		if f.Since() > p.to || f.Healed < p.from {
			continue
		}
		lost := lostPaths(f)
		if slices.ContainsFunc(p.nodes, func(node string) bool { return len(lost[node]) > 0 }) {
			s.require(faultFact(f))
			return
		}
	}
}

// lostPaths returns, by node, some of the directory entries that a power failure has changed back.
func lostPaths(f history.Fault) map[string][]string {
	var seen struct {
		Paths map[string][]string `json:"paths_lost"`
	}
	_ = json.Unmarshal(f.Evidence, &seen) // other faults have no such evidence
	maps.DeleteFunc(seen.Paths, func(_ string, paths []string) bool { return len(paths) == 0 })
	return seen.Paths
}

// missingSyncs returns a sentence for each node of which a fault has changed directory entries back.
func missingSyncs(f history.Fault) (sentences string) {
	const maxPath = 120
	lost := lostPaths(f)
	for _, node := range slices.Sorted(maps.Keys(lost)) {
		var files, directories []string
		for _, file := range lost[node] {
			files = append(files, foreign.Printable(file, maxPath))
			if dir := path.Dir(file); dir == "." {
				directories = append(directories, "its data directory")
			} else {
				directories = append(directories, "the directory "+foreign.Printable(dir, maxPath))
			}
		}
		slices.Sort(directories)
		sentences += fmt.Sprintf(" %s had not synced %s, so it lost the creation, renaming or deletion of %s.",
			quoted(node), prose.List(slices.Compact(directories)), prose.List(files))
	}
	return sentences
}
