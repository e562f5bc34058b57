package checkers

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
)

// Facts returns the facts of the checker that a [checking.Result.Checker] names, under the default consistency model.
func (all Registry) Facts(name string) (checking.Facts, error) {
	if name == thresholdResult {
		return checking.Facts{
			Anomalies: []string{checking.ExceededThreshold},
			Variants:  []string{"failover", "downtime"},
		}, nil
	}
	entry, model, err := all.Find(name)
	return entry.FactsFor(model, ""), err
}

// CheckName returns an error unless a violation can have the name as its [checking.Result.Checker].
func (all Registry) CheckName(name string) error {
	_, err := all.Facts(name)
	return err
}

// CheckSignature returns an error if a part of a signature is unknown. Otherwise it reports whether it could verify all
// parts: some variants cannot be listed, and an entry need not list its anomalies.
func (all Registry) CheckSignature(signature string) (verified bool, err error) {
	checker, rest, _ := strings.Cut(signature, "/")
	anomaly, variant, hasVariant := strings.Cut(rest, "/")
	facts, err := all.Facts(checker)
	if err != nil {
		return false, fmt.Errorf("signature %.200q: %w", signature, err)
	}
	if anomaly == "" || hasVariant && variant == "" {
		return false, fmt.Errorf("%.200q is not a signature; use one that a run printed, such as linear/stale-read",
			signature)
	}
	var anomalies []string
	for _, name := range facts.Anomalies {
		anomalies = append(anomalies, prose.Slug(name))
	}
	unknown := func(part, name string, known []string) error {
		err := fmt.Errorf("signature %.200q: checker %s has no %s %.100q", signature, checker, part, name)
		if len(known) == 0 {
			return err
		}
		return fmt.Errorf("%w; choose from %s", err, strings.Join(known, ", "))
	}
	switch {
	case len(anomalies) == 0 && facts.Subject != checking.Thoroughness:
		return false, nil
	case !slices.Contains(anomalies, anomaly):
		return false, unknown("anomaly", anomaly, anomalies)
	case hasVariant && !facts.OpenVariants && !slices.Contains(facts.Variants, variant):
		return false, unknown("variant", variant, facts.Variants)
	}
	return !hasVariant || !facts.OpenVariants, nil
}
