package history

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/klauspost/compress/zstd"

	"github.com/sunder-dev/sunder/harness/internal/limits"
)

var (
	zstdMagic     = []byte{0x28, 0xb5, 0x2f, 0xfd}
	gzipMagic     = []byte{0x1f, 0x8b}
	byteOrderMark = []byte("\ufeff")
)

// compressed reports whether a file that starts with these bytes is compressed with zstd.
func compressed(start []byte) bool { return bytes.HasPrefix(start, zstdMagic) }

// Unpack returns the text of a history in any format: decompressed if it is gzip or zstd, and without a byte order
// mark. Reading it fails once it exceeds the limits of size or expansion in docs/reference/files.md.
func Unpack(r io.Reader) (io.Reader, error) {
	if f, ok := r.(fs.File); ok {
		if info, err := f.Stat(); err == nil && info.Size() > limits.HistoryBytes {
			return nil, limits.ErrHistoryBytes
		}
	}
	text := bufio.NewReader(r)
	var packed *counter // the outermost layer, so that layers do not multiply the limit
	var ratio int64
	for layer := 0; ; layer++ {
		start, err := peekText(text)
		switch {
		case err != nil:
			return nil, err
		case !compressed(start) && !bytes.HasPrefix(start, gzipMagic):
			return &bounded{r: text}, nil
		case layer == limits.Layers:
			return nil, fmt.Errorf("the file is compressed more than %d times", limits.Layers)
		}
		in := &counter{r: text}
		if packed == nil {
			packed = in
		}
		var out io.Reader
		if compressed(start) {
			// A decoder without concurrency has no goroutines, and so needs no Close.
			ratio = limits.ZstdRatio
			out, err = zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(false),
				zstd.WithDecoderMaxWindow(limits.ZstdWindow), zstd.WithDecoderMaxMemory(limits.ZstdWindow))
		} else {
			ratio = max(ratio, limits.GzipRatio)
			out, err = gzip.NewReader(in)
		}
		if err != nil {
			return nil, err
		}
		text = bufio.NewReader(&expanding{r: out, packed: packed, ratio: ratio})
	}
}

// peekText skips a byte order mark, and returns the bytes that identify a compressed file.
func peekText(r *bufio.Reader) ([]byte, error) {
	start, err := r.Peek(len(byteOrderMark) + len(zstdMagic))
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("the file cannot be read to its end: %w", err)
	}
	start, marked := bytes.CutPrefix(start, byteOrderMark)
	switch {
	case !marked:
		return start, nil
	case bytes.HasPrefix(start, byteOrderMark):
		return nil, errors.New("the text begins with two byte order marks")
	}
	_, err = r.Discard(len(byteOrderMark))
	return start, err
}

// counter counts the bytes that a decompressor consumes.
type counter struct {
	r *bufio.Reader
	n int64
}

func (c *counter) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.n += int64(n)
	return n, err
}

// ReadByte keeps gzip from reading ahead.
func (c *counter) ReadByte() (byte, error) {
	c.n++
	return c.r.ReadByte()
}

// expanding reads from a decompressor until its output is out of proportion to the input.
type expanding struct {
	r        io.Reader
	packed   *counter
	n, ratio int64
	err      error
}

func (e *expanding) Read(p []byte) (n int, err error) {
	if e.err != nil {
		return 0, e.err
	}
	n, e.err = e.r.Read(p[:min(len(p), limits.FreeExpansion)])
	e.n += int64(n)
	switch {
	case errors.Is(e.err, zstd.ErrWindowSizeExceeded) || errors.Is(e.err, zstd.ErrDecoderSizeExceeded):
		e.err = fmt.Errorf("the zstd window is larger than the limit of %d MiB: decompress the file first",
			limits.ZstdWindow>>20)
	case e.n > limits.FreeExpansion+e.ratio*e.packed.n:
		e.err = fmt.Errorf("the file expands more than %d times: if it is a history, decompress it first", e.ratio)
	}
	return n, e.err
}

// bounded reads at most the size of a history. An error is final, so that a caller's Peek cannot swallow it.
type bounded struct {
	r   io.Reader
	n   int64
	err error
}

func (b *bounded) Read(p []byte) (n int, err error) {
	if b.err != nil {
		return 0, b.err
	}
	n, b.err = b.r.Read(p)
	b.n += int64(n)
	if b.n > limits.HistoryBytes {
		b.err = limits.ErrHistoryBytes
	}
	return n, b.err
}
