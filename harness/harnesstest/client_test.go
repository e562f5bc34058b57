package harnesstest_test

import (
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/workloads"
)

// The assertion is in a test, because the harness does not import workloads.
var _ interface {
	workloads.KV
	workloads.Waiter
} = (*harnesstest.Client)(nil)
