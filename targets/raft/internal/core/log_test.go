package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func logOf(terms ...uint64) *raftLog {
	l := &raftLog{entries: make([]Entry, 0, 16), configs: []config{{}}}
	for i, term := range terms {
		l.add(Entry{Index: uint64(i + 1), Term: term})
	}
	return l
}

// A follower appends with every message, so that must not cost more in a longer log.
func TestAppendingDoesNotCopyTheLog(t *testing.T) {
	l := logOf(1, 1)
	first := &l.entries[0]
	l.replace([]Entry{{Index: 2, Term: 1}, {Index: 3, Term: 1}})
	require.Equal(t, logOf(1, 1, 1), l)
	require.Same(t, first, &l.entries[0])
}

func TestReplacingLeavesSlicesIntact(t *testing.T) {
	l := logOf(1, 1, 1)
	handedOut := l.slice(1, 4)
	l.replace([]Entry{{Index: 2, Term: 2}})
	require.Equal(t, logOf(1, 2), l)
	require.Equal(t, logOf(1, 1, 1).entries, handedOut)
}
