package disk

import (
	"errors"
	"io"
)

// image is a file's content on the disk after a failed sync. Reads still see the written data in the page cache, but
// Linux regards those pages as clean, so no later sync writes them (since 4.13; lwn.net/Articles/752063).
type image struct {
	file io.ReaderAt
	// pages has the pages in which the disk differs from the file, by number. nil is a page of zeros.
	pages map[int64][]byte
	size  int64
	// lost is the number of pages that the failed sync did not write.
	lost int
}

// page returns a page that can be changed.
func (i *image) page(n int64) ([]byte, error) {
	if p := i.pages[n]; p != nil {
		return p, nil
	}
	p := make([]byte, pageSize)
	if _, differs := i.pages[n]; !differs && n*pageSize < i.size {
		if _, err := i.file.ReadAt(p[:min(pageSize, i.size-n*pageSize)], n*pageSize); err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
	}
	i.pages[n] = p
	return p, nil
}

// ReadAt implements [io.ReaderAt]. It reads the file, not the image.
func (i *image) ReadAt(to []byte, at int64) (int, error) { return i.file.ReadAt(to, at) }

// WriteAt implements [io.WriterAt].
func (i *image) WriteAt(from []byte, at int64) (n int, err error) {
	if len(from) > 0 {
		i.grow(at)
	}
	for n < len(from) {
		p, err := i.page(at / pageSize)
		if err != nil {
			return n, err
		}
		wrote := copy(p[at%pageSize:], from[n:])
		n, at = n+wrote, at+int64(wrote)
		i.size = max(i.size, at)
	}
	return n, nil
}

// Truncate changes the size of the image.
func (i *image) Truncate(to int64) error {
	if to < i.size && to%pageSize > 0 {
		if _, err := i.page(to / pageSize); err != nil {
			return err
		}
	}
	i.resize(to)
	return nil
}

func (i *image) resize(to int64) {
	if to >= i.size {
		i.grow(to)
		return
	}
	if p := i.pages[to/pageSize]; p != nil {
		clear(p[to%pageSize:])
	}
	for n := range i.pages {
		if n*pageSize >= to {
			delete(i.pages, n)
		}
	}
	i.size = to
}

// grow extends the image with zeros.
func (i *image) grow(to int64) {
	for n := (i.size + pageSize - 1) / pageSize; n*pageSize < to; n++ {
		i.pages[n] = nil
	}
	i.size = max(i.size, to)
}

// settle applies a change that has reached the disk. Pages are written as a whole, so the disk then has the file's
// current content of every page that the change touched.
func (i *image) settle(c change) {
	if c.length == 0 {
		i.resize(c.at)
		return
	}
	end := c.at + c.length
	i.grow(max(end, min(c.size, (end+pageSize-1)/pageSize*pageSize))) // up to the end of the last page
	for n := c.at / pageSize; n*pageSize < end; n++ {
		delete(i.pages, n)
	}
}

// restore overwrites a file with the image.
func (i *image) restore(f storage) error {
	for n, p := range i.pages {
		if p == nil {
			p = make([]byte, pageSize)
		}
		if _, err := f.WriteAt(p, n*pageSize); err != nil {
			return err
		}
	}
	return f.Truncate(i.size)
}
