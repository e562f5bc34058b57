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
	// pageSize is the unit in which a power failure loses data.
	pageSize = 4096
	// sectorSize is the unit that a disk writes as a whole. It matters only if the power fails in the middle of a write.
	sectorSize = 512
	// writtenBack is the age at which unsynced data counts as written by the kernel: Linux's default for
	// vm.dirty_expire_centisecs.
	writtenBack = 30 * time.Second
	// committed is the age at which unsynced changes of directories count as written: ext4 commits its journal every 5 s.
	committed = 5 * time.Second
	// maxKept limits the overwritten content that is kept for one file. Beyond that, the oldest changes become durable,
	// because the kernel also writes back earlier if much data is dirty.
	maxKept = 64 << 20
)

// storage is the content of a file.
type storage interface {
	io.ReaderAt
	io.WriterAt
	Truncate(size int64) error
}

// unsynced is the undo log of a file: its changes that are not durable yet, the oldest first.
//
// The underlying file plays the page cache: it always has the latest content. The content of the simulated disk is not
// stored, but defined by an invariant. It is the file with all logged changes undone, the newest first, and those that
// are marked durable done again. Each operation keeps that true:
//
//   - A change logs the bytes and the size that it replaces, before it happens. Undoing it gives the previous file, so
//     the disk is unchanged.
//   - Dropping the oldest change makes the undo stop one step earlier, so that change is now on the disk. A sync drops
//     all changes.
//   - A later change cannot be made durable by dropping it, because undoing an earlier one could overwrite it. A write
//     with O_SYNC therefore stays in the log, with its data, until it is the oldest.
//   - A failed sync empties the log without changing the disk. The difference moves to an [image], which is applied
//     between the undo and the redo.
//
// The limits of age and size only make changes durable early, as a kernel may. They can hide a missing sync, but never
// lose synced data.
type unsynced struct {
	changes []change
	kept    int // bytes
	// failed is the content on the disk if a sync has failed, or nil.
	failed *image
	// inFlight says that a sync was writing the changes when its process was killed.
	inFlight bool
	// reshaped is the time of the last change that gave the file another size or new blocks.
	reshaped time.Time
}

// change is a write, or a change of the file's size.
type change struct {
	at, length int64     // the range of a write; for a resize, at is the new size and length is 0
	old        []byte    // the overwritten content, without trailing zeros in a resize
	size       int64     // of the file before
	due        time.Time // when the kernel will have written it back
	// durable reports that the change is on the disk although earlier ones are not. data then holds the written bytes.
	durable bool
	data    []byte
	// flushing reports that the kernel has begun to write it back, and may record the file's new size before the data.
	flushing bool
}

// redo applies a durable change.
func (c change) redo(f storage) error {
	if c.length == 0 {
		return f.Truncate(c.at)
	}
	_, err := f.WriteAt(c.data, c.at)
	return err
}

// write logs a write to a file of the given size. Call it before the write.
func (u *unsynced) write(f io.ReaderAt, size, at, length int64, now time.Time) error {
	if length == 0 {
		return nil
	}
	return u.add(f, change{at: at, length: length, size: size}, at+length, now)
}

// resize logs a change of a file's size. Call it before the change.
func (u *unsynced) resize(f io.ReaderAt, size, to int64, now time.Time) error {
	return u.add(f, change{at: to, size: size}, size, now)
}

// add logs a change that overwrites the content up to an offset.
func (u *unsynced) add(f io.ReaderAt, c change, until int64, now time.Time) error {
	c.due = now.Add(writtenBack)
	length := max(0, min(until, c.size)-c.at)
	if length > maxKept {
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
		return fmt.Errorf("read the old content: %w", err)
	}
	if c.length == 0 || length < c.length || len(bytes.TrimLeft(c.old, "\x00")) == 0 { // zeros may be a hole
		u.reshaped = now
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

// age makes the changes durable that the kernel would have written back by now.
func (u *unsynced) age(now time.Time) {
	for len(u.changes) > 0 {
		c := u.changes[0]
		if !c.durable && !now.After(c.due) && u.kept <= maxKept {
			return
		}
		u.kept -= len(c.old) + len(c.data)
		u.settle(c)
		u.changes[0], u.changes = change{}, u.changes[1:]
	}
}

// hasten begins the writeback of all changes, which ends by the given time.
func (u *unsynced) hasten(due time.Time) {
	for i := len(u.changes) - 1; i >= 0 && u.changes[i].due.After(due); i-- {
		u.changes[i].due = due
		u.changes[i].flushing = true
	}
}

// syncLast makes the last change, a write of data, durable as O_SYNC does. Earlier changes of the file's size become
// durable with it; earlier writes do not.
func (u *unsynced) syncLast(data []byte, now time.Time) {
	if len(u.changes) == 0 || len(data) == 0 {
		return
	}
	last := &u.changes[len(u.changes)-1]
	last.durable, last.data = true, bytes.Clone(data)
	u.kept += len(data)
	for i := len(u.changes) - 2; i >= 0 && !u.changes[i].durable; i-- { // an earlier call has handled those before
		u.changes[i].durable = u.changes[i].length == 0
	}
	u.age(now)
}

// keepSome makes the changes durable for which survives reports true. [unsynced.lose] finds their data. A change that
// reaches beyond an earlier truncation needs that too, or old data would show through. Of an append that is being
// written back, the size alone may survive, so that the file ends in zeros.
func (u *unsynced) keepSome(survives func() bool) {
	reach := int64(0)
	for i, c := range slices.Backward(u.changes) {
		needed := c.length == 0 && c.at < reach
		appends := c.length > 0 && c.at >= c.size
		switch {
		case c.durable || needed || survives():
			u.changes[i].durable = true
		case c.flushing && appends && survives():
			u.splitAppend(i)
		default:
			continue
		}
		reach = max(reach, c.at+c.length)
	}
}

// splitAppend replaces an append by a durable change of the size, and a write over the zeros that this adds.
func (u *unsynced) splitAppend(i int) {
	c := u.changes[i]
	resize := change{at: c.at + c.length, size: c.size, due: c.due, durable: true}
	c.size, c.old = resize.at, make([]byte, c.length)
	u.changes = slices.Replace(u.changes, i, i+1, resize, c)
	u.kept += len(c.old)
}

// settle notes that a change has become durable.
func (u *unsynced) settle(c change) {
	if u.failed != nil {
		u.failed.settle(c)
	}
}

// sync makes all changes durable.
func (u *unsynced) sync() {
	for _, c := range u.changes {
		u.settle(c)
	}
	clear(u.changes)
	u.changes, u.kept = u.changes[:0], 0
	u.inFlight = false
}

// fail is called when a sync fails, with the size of the file. Like sync, it forgets the changes, but it remembers
// that the disk does not have them.
func (u *unsynced) fail(f io.ReaderAt, size int64) error {
	onDisk := &image{file: f, size: size, pages: make(map[int64][]byte)}
	lost, err := u.lose(onDisk, func() bool { return false })
	onDisk.lost = lost
	u.failed = onDisk
	return err
}

// shape reports whether the unsynced writes could tear a record: they span sectors, and unlike the pages of a database
// do not all end with one. It also reports whether one of them has extended a file that was not empty.
func (u *unsynced) shape() (tears, grows bool) {
	first, spans, ragged := int64(-1), false, false
	for _, c := range u.changes {
		if c.durable || c.length == 0 {
			continue
		}
		if first < 0 {
			first = c.at / sectorSize
		}
		end := c.at + c.length
		spans = spans || c.at/sectorSize != first || (end-1)/sectorSize != first
		ragged = ragged || end%sectorSize != 0
		grows = grows || c.size > 0 && end > c.size
	}
	return spans && ragged, grows
}

// idle reports whether there is nothing to lose.
func (u *unsynced) idle() bool { return len(u.changes) == 0 && u.failed == nil }

// lose undoes the changes, except on pages that reached the disk before the power failed, as reported by arrived.
// Pages may have reached the disk in any order. It returns how many pages were lost. If the changes were in flight,
// sectors take the place of pages.
func (u *unsynced) lose(f storage, arrived func() bool) (pages int, err error) {
	unit := int64(pageSize)
	if u.inFlight {
		unit = sectorSize
	}
	// Step 1: save the pages that arrived, before the undo destroys them. Each has its latest content. The pages are
	// sorted so that the same seed loses the same ones.
	written := make(map[int64]bool)
	for _, c := range u.changes {
		for page := c.at / unit; !c.durable && c.length > 0 && page*unit < c.at+c.length; page++ {
			written[page] = true
		}
	}
	lost := make(map[int64]bool)
	survivors := make(map[int64][]byte)
	for _, page := range slices.Sorted(maps.Keys(written)) {
		if !arrived() {
			lost[page*unit/pageSize] = true
			continue
		}
		content := make([]byte, unit)
		n, err := f.ReadAt(content, page*unit)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		survivors[page] = content[:n]
	}
	pages = len(lost)
	// Step 2: undo all changes. The newest goes first, so that each finds the file as it left it. Restoring the size
	// removes appended bytes, and brings back the zeros that a resize did not log.
	for i, c := range slices.Backward(u.changes) {
		if c.durable && c.length > 0 && c.data == nil { // it was written back, in whole pages
			from := c.at / pageSize * pageSize
			to := (c.at + c.length + pageSize - 1) / pageSize * pageSize
			u.changes[i].at = from
			if u.changes[i].data, err = io.ReadAll(io.NewSectionReader(f, from, to-from)); err != nil {
				return 0, err
			}
		}
		if _, err := f.WriteAt(c.old, c.at); err != nil {
			return 0, err
		}
		if err := f.Truncate(c.size); err != nil {
			return 0, err
		}
	}
	// Step 3: remove the data that a failed sync left in the cache. It is older than every change in the log.
	if u.failed != nil {
		pages += u.failed.lost
		if err := u.failed.restore(f); err != nil {
			return 0, err
		}
	}
	// Step 4: redo the durable changes, in their original order.
	for _, c := range u.changes {
		if !c.durable {
			continue
		}
		if err := c.redo(f); err != nil {
			return 0, err
		}
	}
	// Step 5: put back the pages that arrived. They are at least as new as any durable change, so none is lost.
	// A page arrives whole. If the file ended inside it and that truncation was undone, the rest is zeros, as in the page
	// cache, and not older data.
	scratch := make([]byte, unit)
	for page, content := range survivors {
		n, err := f.ReadAt(scratch, page*unit)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		if len(content) > 0 && len(content) < n {
			content = append(content, make([]byte, n-len(content))...)
		}
		if _, err := f.WriteAt(content, page*unit); err != nil {
			return 0, err
		}
	}
	*u = unsynced{}
	return pages, nil
}
