package spec

import (
	"fmt"
	"slices"
	"strings"
)

// A control is a run that should fail, to show that the test can. Its report says why, so that no user takes the
// violation to the server's maintainers. Each text names the violation that it explains, because any other one may
// still be a real bug.

// weakerSettings give up a guarantee on purpose. An empty target stands for all.
var weakerSettings = []struct{ target, flag, value, why string }{
	{"", "fencing", "false", "The lock has no fencing, so a holder that is paused or cut off goes on writing after its " +
		"lock has expired. Two holders are then expected of any lock"},
	{"etcd", "serializable", "true", localReads},
	{"consul", "consistency", "stale", localReads},
	{"zookeeper", "consistency", "local", localReads},
}

const localReads = "The reads ask a member for its own state, which may be behind. A stale read is then expected"

// whyItFails explains the violation that a run with these options is meant to find. It returns "" if there is none.
func (s *Spec) whyItFails(options map[string]string) string {
	var sentences []string
	for _, b := range s.Parts.Targets.Bugs() {
		if slices.Contains(s.Bugs, b.Name) {
			sentences = append(sentences, fmt.Sprintf("The bug %s was planted on purpose (%s). "+
				"A violation that it causes is expected, and is no bug of the real server.", b.Name, b.About))
		}
	}

	target, _, _ := strings.Cut(s.Target, "@")
	for _, w := range weakerSettings {
		if options[w.flag] == w.value && (w.target == "" || w.target == target) {
			sentences = append(sentences, w.why+". That is no bug of the server.")
		}
	}
	return strings.Join(sentences, " ")
}
