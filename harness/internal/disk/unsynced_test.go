package disk

import (
	"bytes"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// memory is a file backed by a slice.
type memory struct{ data []byte }

func (m *memory) ReadAt(p []byte, at int64) (int, error) {
	if at >= int64(len(m.data)) {
		return 0, io.EOF
	}
	n := copy(p, m.data[at:])
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (m *memory) WriteAt(p []byte, at int64) (int, error) {
	if end := int(at) + len(p); len(p) > 0 && end > len(m.data) {
		m.data = append(m.data, make([]byte, end-len(m.data))...)
	}
	return copy(m.data[min(int(at), len(m.data)):], p), nil
}

func (m *memory) Truncate(size int64) error {
	if grown := int(size) - len(m.data); grown > 0 {
		m.data = append(m.data, make([]byte, grown)...)
	}
	m.data = m.data[:size]
	return nil
}

// scribble randomly writes to or resizes a file of at most 10 pages.
func scribble(t *testing.T, r *rand.Rand, m *memory, u *unsynced, now time.Time) {
	at := r.Int64N(9 * pageSize)
	if r.IntN(4) == 0 {
		require.NoError(t, u.resize(m, int64(len(m.data)), at, now))
		require.NoError(t, m.Truncate(at))
		return
	}
	text := bytes.Repeat([]byte{byte(1 + r.IntN(255))}, 1+r.IntN(pageSize))
	require.NoError(t, u.write(m, int64(len(m.data)), at, int64(len(text)), now))
	_, err := m.WriteAt(text, at)
	require.NoError(t, err)
}

func none() bool { return false }

// Overwrites, extensions and truncations since the last sync are all reverted.
func TestSyncedContentIsRestored(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	now := time.Now()
	for range 3000 {
		m, u := &memory{}, &unsynced{}
		for range r.IntN(10) {
			scribble(t, r, m, u, now)
		}
		u.sync()
		synced := bytes.Clone(m.data)
		for range r.IntN(10) {
			scribble(t, r, m, u, now)
		}
		_, err := u.lose(m, none)
		require.NoError(t, err)
		require.True(t, bytes.Equal(synced, m.data))
		pages, err := u.lose(m, none)
		require.NoError(t, err)
		require.Zero(t, pages, "nothing is lost twice")
	}
}

// A preallocated log is truncated and extended at each start. Its zeros must not be kept in memory.
func TestZerosAreNotKept(t *testing.T) {
	m, u := &memory{data: append([]byte("entries"), make([]byte, 8<<20)...)}, &unsynced{}
	whole := bytes.Clone(m.data)
	for _, size := range []int64{3, 8 << 20, 5, 4 << 20} {
		require.NoError(t, u.resize(m, int64(len(m.data)), size, time.Now()))
		require.NoError(t, m.Truncate(size))
	}
	require.Less(t, u.kept, 10)
	_, err := u.lose(m, none)
	require.NoError(t, err)
	require.True(t, bytes.Equal(whole, m.data))
}

// Each written page has either its synced or its latest content.
func TestPagesGetToTheDiskInAnyOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	now := time.Now()
	before, after := 0, 0
	for range 1000 {
		m, u := &memory{data: bytes.Repeat([]byte{0xee}, 10*pageSize)}, &unsynced{}
		synced := bytes.Clone(m.data)
		for range 5 {
			text := bytes.Repeat([]byte{byte(1 + r.IntN(200))}, 1+r.IntN(2*pageSize))
			at := r.Int64N(8 * pageSize)
			require.NoError(t, u.write(m, int64(len(m.data)), at, int64(len(text)), now))
			_, err := m.WriteAt(text, at)
			require.NoError(t, err)
		}
		last := bytes.Clone(m.data)
		_, err := u.lose(m, func() bool { return r.IntN(2) == 0 })
		require.NoError(t, err)
		for page := 0; page < len(m.data); page += pageSize {
			is := m.data[page : page+pageSize]
			switch {
			case bytes.Equal(synced[page:page+pageSize], last[page:page+pageSize]):
			case bytes.Equal(is, synced[page:page+pageSize]):
				before++
			case bytes.Equal(is, last[page:page+pageSize]):
				after++
			default:
				t.Fatalf("page %d is neither", page/pageSize)
			}
		}
	}
	require.Greater(t, before, 1000)
	require.Greater(t, after, 1000)
}

// A write in flight tears at sectors, and may leave a file that ends within it.
func TestAWriteInFlightTearsAtSectors(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	defer f.Close()
	var u unsynced
	write := func(size, at, length int64) {
		require.NoError(t, u.write(f, size, at, length, time.Now()))
		_, err := f.WriteAt(bytes.Repeat([]byte{1}, int(length)), at)
		require.NoError(t, err)
	}
	write(0, 0, pageSize)
	tears, _ := u.shape()
	require.False(t, tears, "a whole page is no record")
	u.sync()
	write(pageSize, pageSize, 100)
	tears, _ = u.shape()
	require.False(t, tears, "it is within a sector")
	write(pageSize+100, pageSize+100, 3*sectorSize)
	tears, grows := u.shape()
	require.True(t, tears && grows)

	u.inFlight = true
	sector := 0
	pages, err := u.lose(f, func() bool { sector++; return sector%2 == 1 })
	require.NoError(t, err)
	require.Equal(t, 1, pages)
	left, err := os.ReadFile(f.Name())
	require.NoError(t, err)
	ones := bytes.Repeat([]byte{1}, sectorSize)
	require.Equal(t, slices.Concat(ones, make([]byte, sectorSize), ones), left[pageSize:])
}

// Redis replaces a small file by one padded write and a truncation, and relies on never seeing a mixture.
func TestATruncatedPageArrivesWhole(t *testing.T) {
	m, u := &memory{data: []byte("older")}, &unsynced{}
	require.NoError(t, u.write(m, 5, 0, 5, time.Now()))
	m.data = []byte("new  ")
	require.NoError(t, u.resize(m, 5, 3, time.Now()))
	m.data = m.data[:3]
	_, err := u.lose(m, func() bool { return true })
	require.NoError(t, err)
	require.Equal(t, "new\x00\x00", string(m.data))
}

// Old unsynced data survives, because the kernel writes it back.
func TestOldDataIsWrittenBack(t *testing.T) {
	m, u, began := &memory{}, &unsynced{}, time.Now()
	write := func(text string, at int64, when time.Duration) {
		require.NoError(t, u.write(m, int64(len(m.data)), at, int64(len(text)), began.Add(when)))
		_, err := m.WriteAt([]byte(text), at)
		require.NoError(t, err)
	}
	write("old", 0, 0)
	write("new", 3, writtenBack+time.Millisecond)
	_, err := u.lose(m, none)
	require.NoError(t, err)
	require.Equal(t, "old", string(m.data))

	big := &memory{data: make([]byte, maxKept+1)}
	require.NoError(t, u.resize(big, maxKept+1, 0, began))
	require.Empty(t, u.changes, "too much to be remembered counts as written")
}

// Data is written back much later than directory entries, unless a rename triggers it.
func TestWriteback(t *testing.T) {
	for _, tt := range []struct {
		name     string
		hastened bool
		after    time.Duration
		want     string
	}{
		{"after a commit of the journal", false, 6 * time.Second, ""},
		{"before it expires", false, 29 * time.Second, ""},
		{"expired", false, 31 * time.Second, "vote"},
		{"renamed, before the commit", true, 4 * time.Second, ""},
		{"renamed, after the commit", true, 6 * time.Second, "vote"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			m, u, began := &memory{}, &unsynced{}, time.Now()
			require.NoError(t, u.write(m, 0, 0, 4, began))
			m.data = []byte("vote")
			if tt.hastened {
				u.hasten(began.Add(committed))
			}
			u.age(began.Add(tt.after))
			_, err := u.lose(m, none)
			require.NoError(t, err)
			require.Equal(t, tt.want, string(m.data))
		})
	}
}

// A write with O_SYNC is durable, with the changes of length before it. Other writes are lost.
func TestSynchronousWrites(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	now := time.Now()
	for round := range 2000 {
		m, u, disk := &memory{}, &unsynced{}, &memory{}
		var resizes []int64
		for range 1 + r.IntN(12) {
			scribble(t, r, m, u, now)
			switch c := u.changes[len(u.changes)-1]; {
			case c.length == 0:
				resizes = append(resizes, c.at)
			case r.IntN(2) == 0:
				for _, size := range resizes {
					require.NoError(t, disk.Truncate(size))
				}
				data := m.data[c.at : c.at+c.length]
				_, err := disk.WriteAt(data, c.at)
				require.NoError(t, err)
				u.syncLast(data, now)
				resizes = nil
			}
		}
		_, err := u.lose(m, none)
		require.NoError(t, err)
		require.True(t, bytes.Equal(disk.data, m.data), "round %d", round)
	}
}

// The kernel writes whole pages, so a small write cannot survive without the earlier ones of its page.
func TestSurvivingWritesAreWholePages(t *testing.T) {
	for name, c := range map[string]struct {
		survive []bool // the newest change first
		want    string
	}{
		"none":                 {[]bool{false, false, false}, "old content"},
		"the truncation":       {[]bool{false, false, true}, ""},
		"the first write":      {[]bool{false, true}, "ab"},
		"only the later write": {[]bool{true, false}, "abcd"},
	} {
		m, u, now := &memory{data: []byte("old content")}, &unsynced{}, time.Now()
		require.NoError(t, u.resize(m, int64(len(m.data)), 0, now))
		require.NoError(t, m.Truncate(0))
		for _, text := range []string{"ab", "cd"} {
			size := int64(len(m.data))
			require.NoError(t, u.write(m, size, size, 2, now))
			m.data = append(m.data, text...)
		}
		asked := 0
		u.keepSome(func() bool {
			asked++
			return c.survive[asked-1]
		})
		_, err := u.lose(m, none)
		require.NoError(t, err)
		require.Equal(t, c.want, string(m.data), name)
	}
}

func TestASizeSurvivesAloneOnlyDuringAWriteback(t *testing.T) {
	for name, c := range map[string]struct {
		flushing bool
		at       int64
		want     string
	}{
		"an append":           {true, 3, "old\x00\x00"},
		"an overwrite":        {true, 0, "old"},
		"without a writeback": {false, 3, "old"},
	} {
		m, u, now := &memory{data: []byte("old")}, &unsynced{}, time.Now()
		require.NoError(t, u.write(m, 3, c.at, 2, now))
		_, err := m.WriteAt([]byte("ab"), c.at)
		require.NoError(t, err)
		if c.flushing {
			u.hasten(now.Add(committed))
		}
		asked := 0
		u.keepSome(func() bool {
			asked++
			return asked == 2 // the first question is about the whole write
		})
		u.age(now)
		_, err = u.lose(m, none)
		require.NoError(t, err)
		require.Equal(t, c.want, string(m.data), name)
	}
}
