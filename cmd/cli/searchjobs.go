package cli

import (
	"fmt"

	"github.com/sunder-dev/sunder/cmd/internal/targetset"
)

// coresPerCluster is what the servers, the clients and the checkers of one run need in order not to starve.
const coresPerCluster = 2

// checkJobs validates --jobs for runs with these arguments. It returns a hint if the user has left the flag out, and
// several clusters would fit on so many cores.
func (f *searchFlags) checkJobs(args []string, given bool, cores int) (hint string, err error) {
	if f.jobs < 1 {
		return "", fmt.Errorf("--jobs must be at least 1, got %d", f.jobs)
	}
	p, err := f.planOf(args)
	if err != nil {
		return "", err
	}
	defer func() { _ = targetset.Close(p.Test.Target) }() // idle connections

	fleet := p.Fleets[0]
	usersMachines := f.Fleets[fleet].Explicit
	switch fit := cores / coresPerCluster; {
	case usersMachines && f.jobs > 1:
		return "", fmt.Errorf("--jobs %d needs a cluster for each job, but the hosts of the fleet %s hold only one; "+
			"give each set of hosts a search of its own, with --shard", f.jobs, fleet)
	case usersMachines || given || fit < 2:
		return "", nil
	default:
		return fmt.Sprintf("This machine has %d cores for sunder, enough for --jobs %d.\n", cores, fit), nil
	}
}
