package core

import (
	"fmt"
	"slices"
)

// raftLog is the in-memory log: the entries after base, the last compacted index.
type raftLog struct {
	base, baseTerm uint64  // index and term of the last compacted entry
	entries        []Entry // entries[i].Index == base+1+i
	committed      uint64  // highest index known to be committed
	handed         uint64  // highest index returned by Ready for storing
	applied        uint64  // highest index returned by Ready for applying
	bytes          int     // the size of the entries
	// configs holds the membership at base, and after each entry that changes it.
	configs []config
	sticky  bool // the bug ChangeNotRolledBack: truncation keeps configs
}

// A config is the membership from an index on.
type config struct {
	index   uint64
	members Members
}

// members returns the latest membership, committed or not. changedAt returns the index of its entry, or base.
func (l *raftLog) members() Members  { return l.configs[len(l.configs)-1].members }
func (l *raftLog) changedAt() uint64 { return l.configs[len(l.configs)-1].index }

// membersAt returns the members as of index i, which is not before the base.
func (l *raftLog) membersAt(i uint64) Members { return l.since(i)[0] }

// since returns the membership as of index i, followed by all later ones.
func (l *raftLog) since(i uint64) (all []Members) {
	for n, c := range l.configs {
		if n+1 == len(l.configs) || l.configs[n+1].index > i {
			all = append(all, c.members)
		}
	}
	return all
}

// recordMembers records the membership changes in new entries. forget undoes those after index i.
func (l *raftLog) recordMembers(entries []Entry) {
	for _, e := range entries {
		if e.Members != nil {
			l.configs = append(l.configs, config{e.Index, *e.Members})
		}
	}
}

func (l *raftLog) forget(i uint64) {
	if l.sticky {
		return
	}
	keep := 1
	for keep < len(l.configs) && l.configs[keep].index <= i {
		keep++
	}
	l.configs = slices.Clip(l.configs[:keep])
}

// entryOverhead is the size of an entry without its data.
const entryOverhead = 64

// sizeOf returns the size of entries in memory, which approximates their size in a message.
func sizeOf(entries []Entry) (bytes int) {
	for i := range entries {
		bytes += entryOverhead + len(entries[i].Data)
	}
	return bytes
}

func (l *raftLog) firstIndex() uint64 { return l.base + 1 }
func (l *raftLog) lastIndex() uint64  { return l.base + uint64(len(l.entries)) }
func (l *raftLog) lastTerm() uint64   { return l.mustTerm(l.lastIndex()) }

// term returns the term of the entry at index i, or false if the log does not know it.
func (l *raftLog) term(i uint64) (uint64, bool) {
	switch {
	case i == l.base:
		return l.baseTerm, true
	case i < l.base || i > l.lastIndex():
		return 0, false
	default:
		return l.entries[i-l.firstIndex()].Term, true
	}
}

func (l *raftLog) mustTerm(i uint64) uint64 {
	t, ok := l.term(i)
	if !ok {
		panic(fmt.Sprintf("raft log: no term at index %d of [%d, %d]", i, l.firstIndex(), l.lastIndex()))
	}
	return t
}

// matches reports whether the log has an entry of the given term at index i (Log Matching).
func (l *raftLog) matches(i, term uint64) bool {
	t, ok := l.term(i)
	return ok && t == term
}

// slice returns the entries in [low, high). The caller must not modify them, but may append to the slice.
func (l *raftLog) slice(low, high uint64) []Entry {
	first := l.firstIndex()
	return l.entries[low-first : high-first : high-first]
}

func (l *raftLog) add(e Entry) {
	l.entries = append(l.entries, e)
	l.bytes += entryOverhead + len(e.Data)
	l.recordMembers([]Entry{e})
}

// replace appends entries, first truncating the log at any conflict (Figure 2, AppendEntries 3 and 4). Matching entries
// stay, because a reordered, stale message must not shorten the log.
func (l *raftLog) replace(entries []Entry) {
	for i, e := range entries {
		if l.matches(e.Index, e.Term) || e.Index <= l.base {
			continue
		}
		l.truncate(e.Index - 1)
		for _, e := range entries[i:] {
			l.add(e)
		}
		return
	}
}

// drop resets the log to an empty one that follows a snapshot.
func (l *raftLog) drop(s Snapshot) {
	*l = raftLog{
		base: s.Index, baseTerm: s.Term, committed: s.Index, handed: s.Index, applied: s.Index,
		configs: []config{{s.Index, s.Members}}, sticky: l.sticky,
	}
}

// truncate drops what comes after index i. The next entry that is added copies the log, so slices of it stay intact.
func (l *raftLog) truncate(i uint64) {
	if i < l.base || i >= l.lastIndex() {
		return
	}
	l.bytes -= sizeOf(l.slice(i+1, l.lastIndex()+1))
	l.entries, l.handed = l.slice(l.firstIndex(), i+1), min(l.handed, i)
	l.forget(i)
}

// compact discards the entries up to s, except for the last keep of them, limited to keepBytes unless that is 0. If the
// log lacks the entry of s, it discards everything.
func (l *raftLog) compact(s Snapshot, keep uint64, keepBytes int) {
	if !l.matches(s.Index, s.Term) {
		l.drop(s)
		return
	}
	base := s.Index
	for bytes := 0; base > l.base && s.Index-base < keep; base-- {
		bytes += sizeOf(l.slice(base, base+1))
		if keepBytes > 0 && bytes > keepBytes {
			break
		}
	}
	tail := append([]Entry(nil), l.slice(base+1, l.lastIndex()+1)...) // copy, to free the compacted entries
	first := config{base, l.membersAt(base)}
	for len(l.configs) > 0 && l.configs[0].index <= base {
		l.configs = l.configs[1:]
	}
	l.configs = append([]config{first}, l.configs...)
	l.base, l.baseTerm, l.entries, l.bytes = base, l.mustTerm(base), tail, sizeOf(tail)
}

// conflict returns the highest index up to i whose entry has at most the given term. A log with that term at i cannot
// match this one beyond it (the optimization at the end of §5.3). The result is below base if no entry qualifies.
func (l *raftLog) conflict(i, term uint64) uint64 {
	i = min(i, l.lastIndex())
	for i >= l.base && i > 0 && l.mustTerm(i) > term {
		i--
	}
	return i
}
