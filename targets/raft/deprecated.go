package raft

import (
	"os"
	"slices"

	"github.com/sunder-dev/sunder/targets/kvhttp"
)

// Client is the client that [Target.Dial] returns.
//
// Deprecated: Use [kvhttp.Client].
type Client = kvhttp.Client

// Binary returns the path of the running program.
//
// Deprecated: Leave the field Program of [Target] empty, and call [ServeIfNode].
func Binary() (string, error) { return os.Executable() }

// BugNames returns the sorted names of the bugs that can be planted.
//
// Deprecated: Use [Bugs].
func BugNames() []string {
	var names []string
	for _, b := range Bugs() {
		names = append(names, b.Name)
	}
	slices.Sort(names)
	return names
}
