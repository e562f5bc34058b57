package disk

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"
)

const (
	// pageSize is how much of a file a disk has, or does not have, after a power failure.
	pageSize = 4096
	// writtenBack is the age at which unsynced data counts as written by the kernel: Linux's default for
	// vm.dirty_expire_centisecs.
	writtenBack = 30 * time.Second
	// committed is the age at which unsynced changes of directories count as written: ext4 commits its journal every 5 s.
	committed = 5 * time.Second
	// mostKept is how many bytes of overwritten content are kept for one file. Beyond that, the oldest changes count as
	// written to the disk, because the kernel, too, writes earlier if much data is waiting.
	mostKept = 64 << 20
)

// storage is what a file is kept in.
type storage interface {
	io.ReaderAt
	io.WriterAt
	Truncate(size int64) error
}

// unsynced are the changes of a file that are not on the disk for sure, as nobody has synced them: what they
// overwrote, the oldest first.
type unsynced struct {
	changes []change
	kept    int // bytes
	// failed is what the disk has since a sync has failed; nil if none did.
	failed *image
}

// change is a write, or another length of the file.
type change struct {
	at, length int64     // what was written
	old        []byte    // what was there, up to the end of the file; zeros that were cut off at its end are left out
	size       int64     // of the file before
	due        time.Time // when the kernel has written it back
	// durable says that the change is on the disk although earlier ones are not. data is then what was written.
	durable bool
	data    []byte
}

// redo applies a durable change.
func (c change) redo(f storage) error {
	if c.length == 0 {
		return f.Truncate(c.at)
	}
	_, err := f.WriteAt(c.data, c.at)
	return err
}

// write remembers what a write is about to overwrite in a file of a given size.
func (u *unsynced) write(f io.ReaderAt, size, at, length int64, now time.Time) error {
	if length == 0 {
		return nil
	}
	return u.add(f, change{at: at, length: length, size: size}, at+length, now)
}

// resize remembers what is about to be cut off a file of a given size, or that it is to be longer.
func (u *unsynced) resize(f io.ReaderAt, size, to int64, now time.Time) error {
	return u.add(f, change{at: to, size: size}, size, now)
}

// add remembers a change that overwrites all up to an offset.
func (u *unsynced) add(f io.ReaderAt, c change, until int64, now time.Time) error {
	c.due = now.Add(writtenBack)
	length := max(0, min(until, c.size)-c.at)
	if length > mostKept {
		u.sync()
		u.settle(c)
		return nil
	}
	var err error
	switch {
	case c.length > 0:
		c.old = make([]byte, length)
		_, err = f.ReadAt(c.old, c.at)
	case length > 0:
		c.old, err = withoutLastZeros(io.NewSectionReader(f, c.at, length))
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read what is to be overwritten: %w", err)
	}
	u.changes, u.kept = append(u.changes, c), u.kept+len(c.old)
	u.age(now)
	return nil
}

// withoutLastZeros reads everything but the zeros at the end. They need not be stored, because the file has them
// again as soon as it gets its old length back. Logs that are extended in advance end in tens of megabytes of zeros.
func withoutLastZeros(r io.Reader) (content []byte, err error) {
	part, zeros := make([]byte, 16*pageSize), make([]byte, 16*pageSize)
	for read := 0; ; {
		n, err := io.ReadFull(r, part)
		if !bytes.Equal(part[:n], zeros[:n]) {
			content = append(content, make([]byte, read-len(content))...)
			content = append(content, bytes.TrimRight(part[:n], "\x00")...)
		}
		read += n
		switch {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return content, nil
		case err != nil:
			return nil, err
		}
	}
}

// age forgets what is on the disk by now, although nobody synced it.
func (u *unsynced) age(now time.Time) {
	for len(u.changes) > 0 {
		c := u.changes[0]
		if !c.durable && !now.After(c.due) && u.kept <= mostKept {
			return
		}
		u.kept -= len(c.old) + len(c.data)
		u.settle(c)
		u.changes[0], u.changes = change{}, u.changes[1:]
	}
}

// hasten has the kernel write all changes back by a given time.
func (u *unsynced) hasten(due time.Time) {
	for i := len(u.changes) - 1; i >= 0 && u.changes[i].due.After(due); i-- {
		u.changes[i].due = due
	}
}

// syncLast makes the last change durable, which wrote data, as O_SYNC does. Changes of the file's length become
// durable with it; earlier writes do not.
func (u *unsynced) syncLast(data []byte, now time.Time) {
	if len(u.changes) == 0 || len(data) == 0 {
		return
	}
	last := &u.changes[len(u.changes)-1]
	last.durable, last.data = true, bytes.Clone(data)
	u.kept += len(data)
	for i := len(u.changes) - 2; i >= 0 && !u.changes[i].durable; i-- { // an earlier call has done those before
		u.changes[i].durable = u.changes[i].length == 0
	}
	u.age(now)
}

// settle is told of a change that is on the disk.
func (u *unsynced) settle(c change) {
	if u.failed != nil {
		u.failed.settle(c)
	}
}

// sync forgets all: it is on the disk.
func (u *unsynced) sync() {
	for _, c := range u.changes {
		u.settle(c)
	}
	clear(u.changes)
	u.changes, u.kept = u.changes[:0], 0
}

// fail is called when a sync fails, with the size of the file. Like sync, it forgets the changes, but it remembers
// that the disk does not have them.
func (u *unsynced) fail(f io.ReaderAt, size int64) error {
	there := &image{file: f, size: size, pages: make(map[int64][]byte)}
	lost, err := u.lose(there, func() bool { return false })
	there.lost = lost
	u.failed = there
	return err
}

// idle reports whether there is nothing to lose.
func (u *unsynced) idle() bool { return len(u.changes) == 0 && u.failed == nil }

// lose undoes the changes, except on pages that reached the disk before the power failed, as reported by arrived.
// Pages may have reached the disk in any order. It returns how many pages were lost.
func (u *unsynced) lose(f storage, arrived func() bool) (pages int, err error) {
	written := make(map[int64]bool)
	for _, c := range u.changes {
		for page := c.at / pageSize; !c.durable && c.length > 0 && page*pageSize < c.at+c.length; page++ {
			written[page] = true
		}
	}
	there := make(map[int64][]byte)
	for _, page := range slices.Sorted(maps.Keys(written)) {
		if !arrived() {
			pages++
			continue
		}
		content := make([]byte, pageSize)
		n, err := f.ReadAt(content, page*pageSize)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		there[page] = content[:n]
	}
	for _, c := range slices.Backward(u.changes) {
		if _, err := f.WriteAt(c.old, c.at); err != nil {
			return 0, err
		}
		if err := f.Truncate(c.size); err != nil {
			return 0, err
		}
	}
	if u.failed != nil {
		pages += u.failed.lost
		if err := u.failed.restore(f); err != nil {
			return 0, err
		}
	}
	for _, c := range u.changes {
		if !c.durable {
			continue
		}
		if err := c.redo(f); err != nil {
			return 0, err
		}
	}
	for page, content := range there {
		if _, err := f.WriteAt(content, page*pageSize); err != nil {
			return 0, err
		}
	}
	*u = unsynced{}
	return pages, nil
}
