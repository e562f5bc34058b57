package disk

import (
	"slices"
	"sync"
)

// identity identifies an underlying file, whatever its name.
type identity struct{ device, inode uint64 }

// extent is the part of a file from one offset up to another.
type extent struct{ from, to int64 }

// reservations are the extents that files got by fallocate. Writes to them succeed on a full disk. The zero value has
// none.
type reservations struct {
	mu    sync.Mutex
	files map[identity][]extent // no two extents of a file touch
}

func (r *reservations) add(id identity, e extent) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.files == nil {
		r.files = make(map[identity][]extent)
	}
	var apart []extent
	for _, old := range r.files[id] {
		if old.to < e.from || e.to < old.from {
			apart = append(apart, old)
			continue
		}
		e = extent{min(e.from, old.from), max(e.to, old.to)}
	}
	r.files[id] = append(apart, e)
}

// truncate releases the space that a file has beyond a size.
func (r *reservations) truncate(id identity, size int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var rest []extent
	for _, e := range r.files[id] {
		if e.from < size {
			rest = append(rest, extent{e.from, min(e.to, size)})
		}
	}
	delete(r.files, id)
	if rest != nil {
		r.files[id] = rest
	}
}

func (r *reservations) covers(id identity, e extent) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.files[id], func(has extent) bool { return has.from <= e.from && e.to <= has.to })
}
