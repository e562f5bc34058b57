package mvcc

import (
	"bytes"
	"strconv"
	"strings"
)

// padMark comes before the number of zero bytes that follow a value in the store.
const padMark = "+zeros:"

// maxPadding bounds the memory that a value from a file can claim.
const maxPadding = 16 << 20

// Large returns a short value that stands for itself followed by n zero bytes. Histories and the model hold the short
// form, which compares and sorts as the long one does. A client converts with [Expand] and [Shorten].
func Large(value string, n int) string { return value + padMark + strconv.Itoa(n) }

// padding returns the number of zero bytes that a value stands for.
func padding(value string) int {
	_, digits, large := strings.Cut(value, padMark)
	if !large {
		return 0
	}
	n, err := strconv.Atoi(digits)
	if err != nil || n < 0 || n > maxPadding {
		return 0
	}
	return n
}

// Size returns the number of bytes that a value stands for.
func Size(value string) int { return len(value) + padding(value) }

// Expand returns the bytes that a value stands for.
func Expand(value string) []byte {
	stored := make([]byte, Size(value))
	copy(stored, value)
	return stored
}

// Shorten reverses [Expand]. Bytes with the wrong padding give a value that no client has written.
func Shorten(stored []byte) string {
	short, _, _ := bytes.Cut(stored, []byte{0})
	value := string(short)
	switch n, rest := padding(value), stored[len(short):]; {
	case n == 0:
		return string(stored)
	case len(rest) != n || bytes.Count(rest, []byte{0}) != n:
		return value + " (damaged)"
	}
	return value
}
