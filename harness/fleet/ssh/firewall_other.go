//go:build !linux

package ssh

import (
	"errors"
	"net/netip"

	"github.com/sunder-dev/sunder/harness/node"
)

var errNotLinux = errors.New("an agent needs Linux")

type firewall struct{}

func newFirewall(role) (*firewall, error)                       { return nil, errNotLinux }
func removeTable(uint16) error                                  { return errNotLinux }
func (*firewall) set(map[netip.Addr]bool) error                 { return errNotLinux }
func (*firewall) renew() error                                  { return errNotLinux }
func (*firewall) probe([]netip.Addr) error                      { return errNotLinux }
func (*firewall) traffic() (map[netip.Addr]node.Traffic, error) { return nil, errNotLinux }
