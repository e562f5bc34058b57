package register

import "sync"

// scratch is the working memory of the engines for unique values. It is reused from one key to the next, because
// touching fresh memory takes as long as the check.
type scratch struct {
	clusters    []cluster
	zones       []zone
	next, first []int32
}

var scratches = sync.Pool{New: func() any { return &scratch{} }}

// zeroed returns n zero values, in the memory of *s if that has room.
func zeroed[T any](s *[]T, n int) []T {
	if cap(*s) < n {
		*s = make([]T, n)
	} else {
		*s = (*s)[:n]
		clear(*s)
	}
	return *s
}
