//go:build !linux

package packets

import (
	"errors"
	"net/netip"
	"os"

	"github.com/sunder-dev/sunder/harness/node"
)

var errNotLinux = errors.New("packet rules need Linux")

// Probe finds nothing on systems other than Linux.
func Probe() []Capability { return nil }

// Rules are not supported on this system.
type Rules struct{}

// NewRules fails on systems other than Linux.
func NewRules([]netip.Addr) (*Rules, error) { return nil, errNotLinux }

// NewRulesIn fails on systems other than Linux.
func NewRulesIn(*os.File, []netip.Addr) (*Rules, error) { return nil, errNotLinux }

// NewNamedRules fails on systems other than Linux.
func NewNamedRules(string, []netip.Addr) (*Rules, error) { return nil, errNotLinux }

// Set fails on systems other than Linux.
func (*Rules) Set(map[netip.Addr]node.Impairment) error { return errNotLinux }

// Traffic fails on systems other than Linux.
func (*Rules) Traffic() (map[netip.Addr]node.Traffic, error) { return nil, errNotLinux }

// Close does nothing on systems other than Linux.
func (*Rules) Close() error { return nil }
