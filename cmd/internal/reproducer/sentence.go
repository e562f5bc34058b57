package reproducer

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/bugreport"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis"
)

// written returns a round as a file has it.
func (r round) written(target string) *Schedule {
	steps, every := r.schedule()
	s := &Schedule{Every: fault.Duration(every)}
	onlyRoles := !slices.ContainsFunc(steps, func(f fault.Scheduled) bool { return r.role(f) == "" })
	for _, f := range steps {
		whom := strings.Join(f.Fault.Nodes, ",")
		if onlyRoles {
			whom = r.role(f)
		}
		if sentence := r.sentence(f, whom); sentence != "" {
			s.Faults = append(s.Faults, Step{sentence: sentence})
			continue
		}
		f.Fault = &fault.Fault{Family: f.Fault.Family, Variant: f.Fault.Variant, Deeds: f.Fault.Deeds}
		s.Faults = append(s.Faults, Step{object: encode(f), comment: bugreport.Step(target, f)})
	}
	return s
}

// role returns the selector that names the nodes of a step, or "".
func (r round) role(f fault.Scheduled) string {
	switch {
	case slices.Equal(f.Fault.Nodes, []string{f.Leader}):
		return "leader"
	case slices.Equal(f.Fault.Nodes, r.nodes):
		return "all"
	}
	return ""
}

// sentence returns a step as a sentence, or "" if none means exactly its actions.
func (r round) sentence(f fault.Scheduled, whom string) string {
	what := f.Fault.Name()
	var at struct{ Point, For string }
	if json.Unmarshal(f.Fault.Deeds[0].With, &at) == nil && at.Point != "" {
		what = strings.TrimSuffix(what+":"+at.Point+":"+at.For, ":")
	}
	if f.Stream != "" || whom == "" || !r.alwaysChooses(what, whom, f) {
		return ""
	}

	words := []string{"at", time.Duration(f.At).String()}
	if f.Relative {
		words[0] = "after"
	}
	if f.When != nil {
		words = append(words, "when", f.When.String())
	}
	words = append(words, what, whom, "for", time.Duration(f.For).String())
	if f.Until != nil {
		words = append(words, "or until", f.Until.String())
	}
	if f.Leader != "" && whom != r.role(f) {
		words = append(words, fmt.Sprintf("while %s leads", f.Leader))
	}
	return strings.Join(words, " ")
}

// alwaysChooses reports whether the words of a sentence leave nothing of a step to chance. It asks the nemesis.
func (r round) alwaysChooses(what, whom string, f fault.Scheduled) bool {
	const samples = 32
	stream, err := nemesis.Default().Pick(what, whom)
	if err != nil || stream.Nemesis == nil {
		return false
	}
	view := fault.View{Nodes: r.nodes, Up: r.nodes, Leaders: []string{f.Leader}}
	random := rand.New(rand.NewPCG(1, 1))
	for range samples {
		chosen := stream.Nemesis.Next(random, view)
		if chosen == nil || !slices.EqualFunc(chosen.Deeds, f.Fault.Deeds, sameAction) {
			return false
		}
	}
	return true
}

func sameAction(a, b fault.Action) bool {
	onlyInA := func(l node.Link) bool { return !slices.Contains(b.Links, l) }
	sameLinks := len(a.Links) == len(b.Links) && !slices.ContainsFunc(a.Links, onlyInA)
	sameNodes := slices.Equal(slices.Sorted(slices.Values(a.Nodes)), slices.Sorted(slices.Values(b.Nodes)))
	ofA, _ := fault.Settings[map[string]json.RawMessage](a) // the nemesis wrote them
	ofB, _ := fault.Settings[map[string]json.RawMessage](b)
	return a.Kind == b.Kind && sameNodes && sameLinks && reflect.DeepEqual(ofA, ofB)
}
