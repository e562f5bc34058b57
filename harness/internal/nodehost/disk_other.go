//go:build !linux

package nodehost

import "github.com/sunder-dev/sunder/harness/capability"

func mountDisk(_, _ string) (faultyDisk, error) { return nil, capability.ErrUnsupported }
