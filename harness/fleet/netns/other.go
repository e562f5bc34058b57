//go:build !linux

package netns

import (
	"context"
	"errors"
	"io"
	"os"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

var errNotLinux = errors.New("network namespaces need Linux")

// Arrive does nothing on systems other than Linux.
func Arrive() {}

// Inside is false on systems other than Linux.
func Inside() bool { return false }

// Enter fails on systems other than Linux.
func Enter(context.Context, []string, *os.File, io.Writer, io.Writer) (code int, err error) {
	return 0, errNotLinux
}

// door returns "" on systems other than Linux.
func door() string { return "" }

// New returns nil: no process is ever inside namespaces on this system.
func New(string, string) node.Fleet { return nil }

func newStocked(
	dir, program string, _ map[string]string, _ []capability.Name, _ []history.RuledOut, _ bool,
) node.Fleet {
	return New(dir, program)
}

func works(context.Context) (role string, err error) { return "", errNotLinux }

func limitation(string) string { return "" }
