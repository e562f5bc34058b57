package attach

import (
	"errors"
	"fmt"
)

// A refusal identifies the guard that stopped a run or a fault.
type refusal string

const (
	errOtherCluster  refusal = "another cluster"
	errSameMember    refusal = "two addresses of one member"
	errOtherMember   refusal = "another member at an address"
	errUnhealthy     refusal = "an unhealthy member"
	errReserved      refusal = "another run"
	errJournal       refusal = "an unfinished journal"
	errMajority      refusal = "a faulty majority"
	errRemovesVoters refusal = "a cluster that removes a faulty voter"
	errAlreadyActive refusal = "a check that succeeds without its fault"
	errUnconfirmed   refusal = "a check that shows no change"
	// errVoters means that the file's nodes do not say which faults leave a quorum.
	errVoters refusal = "the voters have changed"
)

func (r refusal) Error() string { return string(r) }

// errorf is [fmt.Errorf] for an error that also matches r.
func (r refusal) errorf(format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	return rewordedError{errors.Join(r, err), err.Error()}
}

// rewordedError wraps an error, and has another text.
type rewordedError struct {
	error
	text string
}

func (r rewordedError) Error() string { return r.text }
func (r rewordedError) Unwrap() error { return r.error }
