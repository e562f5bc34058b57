package story

import "github.com/sunder-dev/sunder/harness/foreign"

// mostText bounds a word that comes from a target or another tool.
const mostText = 40

// quoted makes a word of the history safe for a sentence.
func quoted(s string) string { return foreign.Printable(s, mostText) }
