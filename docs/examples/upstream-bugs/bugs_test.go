// Package upstreambugs shows bugs of etcd and of Consul's libraries without sunder. README.md says how to run the tests.
package upstreambugs

import (
	"flag"
	"testing"
)

var fixed = flag.Bool("fixed", false, "require the correct behaviour, instead of the bug")

// conclude ends a test. The violation describes the bug, or is nil if the code behaved correctly.
func conclude(t *testing.T, violation error) {
	t.Helper()
	switch {
	case violation != nil && *fixed:
		t.Fatal(violation)
	case violation != nil:
		t.Log("the bug is present:", violation)
	case !*fixed:
		t.Fatal("the bug did not show; give -fixed if this version has a fix")
	}
}

// must ends a test if a step that only prepares the bug has failed.
func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
