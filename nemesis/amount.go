package nemesis

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// An amount is a setting that the user writes in place of a variant, as in "delay:2s". The family must have variants,
// and faults of one action.
type amount struct {
	example string
	// parse returns the settings of the action, which validates their range.
	parse func(text string) (settings any, ok bool)
}

var (
	delayAmount = amount{"2s", func(text string) (any, bool) {
		var s delaySettings
		err := s.By.UnmarshalText([]byte(text))
		return s, err == nil
	}}
	syncAmount = amount{"500ms", func(text string) (any, bool) {
		var s syncSettings
		err := s.By.UnmarshalText([]byte(text))
		return s, err == nil
	}}
	shareAmount = amount{"30%", func(text string) (any, bool) {
		number, hasUnit := strings.CutSuffix(text, "%")
		percent, err := strconv.ParseFloat(number, 64)
		return shareSettings{percent / 100}, hasUnit && err == nil
	}}
	rateAmount = amount{"64KiB", func(text string) (any, bool) {
		for unit, bytes := range map[string]int64{"KiB": 1 << 10, "MiB": 1 << 20} {
			if number, ok := strings.CutSuffix(text, unit); ok {
				n, err := strconv.ParseInt(number, 10, 32)
				return rateSettings{n * bytes}, err == nil
			}
		}
		return nil, false
	}}
)

// VariantsForHelp returns the variants, followed by an example of the amount that can replace them, if there is one.
func (f Family) VariantsForHelp() []string {
	if f.amount.parse == nil {
		return f.Variants
	}
	return append(slices.Clip(f.Variants), "an amount such as "+f.amount.example)
}

// withAmount returns the family with a New whose faults all have the amount in text.
func (f Family) withAmount(name, text string) (Family, error) {
	settings, ok := f.amount.parse(text)
	with, err := json.Marshal(settings) // it fails for "NaN%"
	if !ok || err != nil {
		return f, choice(name, "variant", text, f.VariantsForHelp())
	}
	fixed := f
	fixed.New = chooser(func(r *rand.Rand, v fault.View, _, sel string) *fault.Fault {
		chosen := f.New(f.Variants[0], sel).Next(r, v)
		if chosen != nil {
			chosen.Variant = text
			chosen.Deeds[0].With = with
		}
		return chosen
	}).nemesis

	// A sample shows now whether the action accepts the amount, instead of when the fault is due.
	nodes := node.Names(2)
	sample := fixed.New(text, selector.One).Next(rand.New(rand.NewPCG(1, 1)), fault.View{Nodes: nodes, Up: nodes})
	if _, err := f.Deeds[sample.Deeds[0].Kind].Impact(sample.Deeds[0]); err != nil {
		return f, fmt.Errorf("%s:%s: %w", name, text, err)
	}
	return fixed, nil
}
