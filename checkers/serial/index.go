package serial

import (
	"math/bits"

	"github.com/sunder-dev/sunder/checkers/internal/canonical"
)

// versionIndex finds the versions of one key by value. It is a hash table with open addressing, which stores no values
// and so is much smaller than a map. The tables of recent keys stay in the processor's cache.
type versionIndex struct {
	slots []int32 // versions, or none; the length is a power of two
	used  int
}

// slot returns the slot of the version with a value, or the empty slot for it. The table has room for one more.
func (x *versionIndex) slot(versions []version, value canonical.ID) *int32 {
	if 4*(x.used+1) > 3*len(x.slots) {
		old := x.slots
		x.slots = noneSlice(max(4, 4*len(old)))
		for _, v := range old {
			if v != none {
				*x.probe(versions, versions[v].value) = v
			}
		}
	}
	return x.probe(versions, value)
}

func (x *versionIndex) probe(versions []version, value canonical.ID) *int32 {
	hi, lo := bits.Mul64(uint64(value), 0x9e3779b97f4a7c15)
	for i := hi ^ lo>>32; ; i++ {
		if slot := &x.slots[i&uint64(len(x.slots)-1)]; *slot == none || versions[*slot].value == value {
			return slot
		}
	}
}
