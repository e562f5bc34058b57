package sunder

import (
	"fmt"

	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/target"
)

// applyPromise makes a test check what its target promises, and records that for later checks of the history.
func applyPromise(t *harness.Test) error {
	p, ok := t.Target.(target.ConsistencyReporter)
	if !ok {
		return nil
	}
	t.About.Promise = p.Promise()
	switch t.About.Promise {
	case target.Linearizable, target.Sequential, target.Eventual:
	default:
		model, err := serial.ParseModel(t.About.Promise)
		if err != nil {
			return fmt.Errorf("the target's promise: %w", err)
		}
		set(&t.About.ConsistencyModel, string(model))
	}
	all, err := t.PromisedWorkloads()
	switch {
	case err != nil:
		return err
	case len(t.Workloads) > 0:
		t.Workloads = all
	default:
		t.Workload = all[0].Workload
	}
	return nil
}
