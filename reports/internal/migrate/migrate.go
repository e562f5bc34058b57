// Package migrate completes the results that earlier releases have stored.
package migrate

import (
	"slices"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/history"
)

// Results returns the results of a test, with the facts of the built-in checkers if they were stored without any.
func Results(t history.Test, results []checking.Result) []checking.Result {
	if slices.ContainsFunc(results, func(result checking.Result) bool { return result.Subject != "" }) {
		return results
	}

	// A result of today can lack its subject too, if a weak model has removed it.
	all := checkers.Default()
	alwaysHasSubject := func(result checking.Result) bool {
		entry, _, err := all.Find(result.Checker)
		return err == nil && entry.Facts.Subject != "" && entry.Refine == nil
	}
	if !slices.ContainsFunc(results, alwaysHasSubject) {
		return results
	}

	results = slices.Clone(results)
	for i, result := range results {
		if entry, model, err := all.Find(result.Checker); err == nil {
			facts := entry.FactsFor(model, serial.Model(t.ConsistencyModel))
			results[i].Subject = facts.Subject
			results[i].FindsLostWrites = facts.FindsLostWrites
		}
	}
	return results
}
