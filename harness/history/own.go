package history

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// decodeOwn is the fast path: it parses a line exactly as appendEvent writes it, with or without its index. It reports
// false for any other line, which then goes to decodeAny.
//
// The helpers take a position and return the next one, which keeps it in a register. After a mismatch the position is
// the end of the line, where nothing matches.
func decodeOwn(b []byte, r *raw) bool {
	*r = raw{has: fieldsRequired}
	var index, at, process uint64
	var i int
	switch {
	case hasAt(b, 0, `{"index":`):
		r.has |= fieldIndex
		index, i = ownNumber(b, len(`{"index":`))
		if !hasAt(b, i, `,"at":`) {
			return false
		}
	case !hasAt(b, 0, `{"at":`):
		return false
	}
	at, i = ownNumber(b, i+len(`,"at":`))
	if !hasAt(b, i, `,"process":`) {
		return false
	}
	i += len(`,"process":`)
	if hasAt(b, i, "-") {
		process, i = ownNumber(b, i+1)
		process = -process
	} else {
		process, i = ownNumber(b, i)
	}
	r.index, r.at, r.process = int64(index), int64(at), int64(process)
	if !hasAt(b, i, `,"kind":`) {
		return false
	}
	r.kind, i = ownKind(b, i+len(`,"kind":`))
	if !hasAt(b, i, `,"f":"`) {
		return false
	}
	r.f, i = ownText(b, i+len(`,"f":"`))
	if hasAt(b, i, `,"node":"`) {
		r.node, i = ownText(b, i+len(`,"node":"`))
	}
	if hasAt(b, i, `,"key":"`) {
		r.key, i = ownText(b, i+len(`,"key":"`))
	}
	if hasAt(b, i, `,"value":`) {
		i = ownValue(b, i+len(`,"value":`), r)
	}
	if i < len(b)-1 {
		i = ownRest(b, i, r)
	}
	return i == len(b)-1 && b[i] == '}' && len(r.f) > 0 && r.process >= Controller && r.process <= math.MaxInt32 &&
		r.index <= math.MaxInt32
}

// ownRest parses the fields that only some completions have.
func ownRest(b []byte, i int, r *raw) int {
	if hasAt(b, i, `,"err":"`) {
		r.err, i = ownText(b, i+len(`,"err":"`))
	}
	if hasAt(b, i, `,"version":`) {
		r.stamp.Version, i = ownNumber(b, i+len(`,"version":`))
	}
	if hasAt(b, i, `,"revision":`) {
		r.stamp.Revision, i = ownNumber(b, i+len(`,"revision":`))
	}
	if hasAt(b, i, `,"term":`) {
		r.stamp.Term, i = ownNumber(b, i+len(`,"term":`))
	}
	if hasAt(b, i, `,"final":true`) {
		r.final = true
		i += len(`,"final":true`)
	}
	return i
}

// ownNumber parses a natural number of at most 18 digits.
func ownNumber(b []byte, start int) (n uint64, i int) {
	for i = start; i+8 <= len(b); i += 8 {
		value, count := eightDigits(binary.LittleEndian.Uint64(b[i:]))
		n = n*powersOfTen[count] + value
		if count < 8 {
			i += count
			break
		}
	}
	for ; i < len(b) && b[i]-'0' <= 9; i++ {
		n = n*10 + uint64(b[i]-'0')
	}
	if count := i - start; count == 0 || count > 18 || b[start] == '0' && count > 1 {
		return 0, len(b)
	}
	return n, i
}

var powersOfTen = [...]uint64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8}

// eightDigits parses the leading digits of eight bytes without branching. It returns their value and their count.
func eightDigits(word uint64) (value uint64, count int) {
	word ^= 0x3030303030303030 // digits become 0 to 9
	count = bits.TrailingZeros64((word+0x7676767676767676|word)&0x8080808080808080) >> 3
	word <<= uint(64 - 8*count)
	// Join neighbours: digits to pairs, pairs to fours, fours to the number.
	word = word * (10<<8 + 1) >> 8 & 0x00ff00ff00ff00ff
	word = word * (100<<16 + 1) >> 16 & 0x0000ffff0000ffff
	return word * (10000<<32 + 1) >> 32, count
}

// ownText parses the rest of a string without escapes.
func ownText(b []byte, start int) (text []byte, i int) {
	for i = start; i < len(b) && plain[b[i]]; i++ {
	}
	if i == len(b) || b[i] != '"' {
		return nil, len(b)
	}
	return b[start:i], i + 1
}

// ownValue parses a number, or uses the general decoder for any other value.
func ownValue(b []byte, start int, r *raw) int {
	if start < len(b) && b[start]-'0' <= 9 {
		if n, i := ownNumber(b, start); i < len(b) && (b[i] == '}' || b[i] == ',') {
			r.value, r.number, r.form = b[start:i], n, numeral
			return i
		}
	}
	long := decoder{buf: b, pos: start}
	v, err := long.any()
	if err != nil {
		return len(b)
	}
	r.value = v
	r.number, r.form = pack(v)
	return long.pos
}

func ownKind(b []byte, i int) (Kind, int) {
	switch {
	case hasAt(b, i, `"invoke"`):
		return Invoke, i + len(`"invoke"`)
	case hasAt(b, i, `"ok"`):
		return OK, i + len(`"ok"`)
	case hasAt(b, i, `"fail"`):
		return Fail, i + len(`"fail"`)
	case hasAt(b, i, `"info"`):
		return Info, i + len(`"info"`)
	case hasAt(b, i, `"note"`):
		return Note, i + len(`"note"`)
	}
	return 0, len(b)
}
