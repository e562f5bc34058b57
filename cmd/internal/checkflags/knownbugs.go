package checkflags

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/suggest"
	"github.com/sunder-dev/sunder/harness/history"
)

// knownBugsFlag says how to treat known upstream bugs; it implements [pflag.Value].
type knownBugsFlag string

const (
	nameKnownBugs     knownBugsFlag = "name"
	tolerateKnownBugs knownBugsFlag = "tolerate"
	failOnKnownBugs   knownBugsFlag = "fail"
)

func (k *knownBugsFlag) String() string { return string(*k) }
func (k *knownBugsFlag) Type() string   { return "string" }

func (k *knownBugsFlag) Set(text string) error {
	value := knownBugsFlag(text)
	namesBugs := value.ids() != nil && !slices.Contains(value.ids(), "")
	if !slices.Contains([]knownBugsFlag{nameKnownBugs, tolerateKnownBugs, failOnKnownBugs}, value) && !namesBugs {
		return errors.New("use name, tolerate or fail, or list bugs as in fail:etcd#22209,etcd#13871")
	}
	*k = value
	return nil
}

// ids returns the bugs that the value names.
func (k knownBugsFlag) ids() []string {
	list, ok := strings.CutPrefix(string(k), string(failOnKnownBugs)+":")
	if !ok {
		return nil
	}
	return strings.Split(list, ",")
}

// CheckKnownBugs returns an error if --known-bugs names a bug that is neither among those listed nor accepted. The bug
// that was meant would stay tolerated, and look fixed.
func (f *Flags) CheckKnownBugs(listed []history.KnownBug) error {
	var known []string
	for _, b := range slices.Concat(listed, f.Accept.bugs()) {
		known = append(known, b.Name())
	}
	for _, id := range f.known.ids() {
		if !slices.Contains(known, id) {
			return fmt.Errorf("--known-bugs: no known bug has the ID %q%s", id, suggest.DidYouMean(id, known))
		}
	}
	return nil
}

// ExitVerdict returns the verdict for the exit code of a single run. It leaves out what the user has accepted and, if
// the user has asked for that, the known bugs of the target.
func (f *Flags) ExitVerdict(results []checking.Result) checking.Verdict {
	ofTarget := func(finding checking.Finding) bool { return finding.Known.Ref != "" }
	results = slices.Clone(results)
	for i, r := range results {
		if f.known != nameKnownBugs || !slices.ContainsFunc(r.Tolerated, ofTarget) {
			results[i] = r.Counted()
		}
	}
	return checking.Worst(results)
}
