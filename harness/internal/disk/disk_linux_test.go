//go:build integration

package disk_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
	"golang.org/x/sync/errgroup"

	"github.com/sunder-dev/sunder/harness/fleet/netns"
	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/internal/disk"
	"github.com/sunder-dev/sunder/harness/node"
)

// All tests run in namespaces of their own, where this process may mount.
func TestMain(m *testing.M) {
	if name := os.Getenv(mapEnv); name != "" {
		if err := writeMapped(name); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	netns.Arrive()
	if netns.Inside() {
		goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/sunder-dev/sunder/harness/fleet/process.ReapOrphans"))
	}
	code, err := netns.Enter(context.Background(), os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
	if err != nil {
		fmt.Fprintln(os.Stderr, "the integration tests of this package need namespaces:", err)
		os.Exit(1)
	}
	os.Exit(code)
}

// mount mounts a disk on a new directory, or skips the test where no process may open /dev/fuse.
func mount(t *testing.T) (*disk.Disk, string) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "before"), []byte("there before"), 0o600))
	d, err := disk.Mount(dir)
	if err != nil && os.Getenv("CI") == "" {
		t.Skip(err)
	}
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, d.Close())
		require.FileExists(t, filepath.Join(dir, "before"), "the files stay where they are")
	})
	return d, dir
}

func read(t *testing.T, dir, name string) string {
	text, err := os.ReadFile(filepath.Join(dir, name))
	require.NoError(t, err)
	return string(text)
}

// Exactly the synced data survives a power failure, however it was written and synced.
func TestPowerFailure(t *testing.T) {
	d, dir := mount(t)
	log, err := os.Create(filepath.Join(dir, "log"))
	require.NoError(t, err)
	_, err = log.WriteString("synced,")
	require.NoError(t, err)
	require.NoError(t, log.Sync())
	require.NoError(t, os.Rename(filepath.Join(dir, "log"), filepath.Join(dir, "renamed")))
	_, err = log.WriteString("not synced")
	require.NoError(t, err)
	require.NoError(t, log.Close())
	require.Equal(t, "synced,not synced", read(t, dir, "renamed"))

	require.NoError(t, os.WriteFile(filepath.Join(dir, "before"), []byte("overwritten"), 0o600))
	each, err := os.OpenFile(filepath.Join(dir, "each"), os.O_CREATE|os.O_WRONLY|os.O_APPEND|os.O_SYNC, 0o600)
	require.NoError(t, err)
	for range 2 {
		_, err = each.WriteString("by itself.")
		require.NoError(t, err)
	}
	require.NoError(t, each.Close())
	cut := filepath.Join(dir, "cut")
	command(t, "dd", "if=/dev/zero", "of="+cut, "bs=1000", "count=1", "conv=fsync")
	require.NoError(t, os.Truncate(cut, 10))

	lost, err := d.LoseUnsynced(nil)
	require.NoError(t, err)
	require.Equal(t, node.DiskLoss{Files: 3, Pages: 2}, lost)
	require.Equal(t, "synced,", read(t, dir, "renamed"))
	require.Equal(t, "there before", read(t, dir, "before"))
	require.Equal(t, "by itself.by itself.", read(t, dir, "each"))
	require.Len(t, read(t, dir, "cut"), 1000)
	lost, err = d.LoseUnsynced(nil)
	require.NoError(t, err)
	require.Zero(t, lost, "nothing is left to lose")
}

func command(t *testing.T, words ...string) {
	out, err := exec.CommandContext(t.Context(), words[0], words[1:]...).CombinedOutput()
	require.NoError(t, err, string(out))
}

// If a file is synced but its directory is not, a power failure may lose its name.
func TestNamesAreLost(t *testing.T) {
	d, dir := mount(t)
	require.NoError(t, d.KeepNames(time.Time{}))
	files := func() (all []string) {
		require.NoError(t, filepath.WalkDir(dir, func(path string, e os.DirEntry, err error) error {
			name, _ := filepath.Rel(dir, path)
			if err == nil && e.Type().IsRegular() {
				name += "=" + read(t, dir, name)
			}
			all = append(all, name)
			return err
		}))
		return all
	}
	sh := func(script string) { // changes made by this process itself are never lost
		command(t, "sh", "-ec", "cd "+dir+"\nput() { printf %s $2 >$1; sync $1; }\n"+script)
	}
	lose := func() int {
		_, err := d.LoseUnsynced(nil)
		require.NoError(t, err)
		lost, err := d.LoseNames()
		require.NoError(t, err)
		return lost
	}
	sh(`put kept 1; put removed 2; put old 3; put replaced 4; mkdir tmp; put tmp/log 5; sync tmp .`)
	synced := files()
	sh(`put new 6; rm removed; mv old replaced; mv tmp dir; put dir/more 7; mkdir empty; rmdir empty; put gone 8; rm gone`)
	require.NotEqual(t, synced, files())
	require.Equal(t, 7, lose(), "new, removed, old, replaced, tmp, dir, dir/more")
	require.Equal(t, synced, files())

	// A file that was renamed several times gets back its first name only.
	sh(`mv kept a; mv a b; put kept 9; mv kept a; put kept 10`)
	require.Equal(t, 3, lose())
	require.Equal(t, synced, files())

	// A rename across directories is atomic, and persists along with the earlier changes in both.
	sh(`mv kept a; mv a tmp/b`)
	moved := files()
	require.Zero(t, lose())
	require.Equal(t, moved, files())

	sh(`put new 11; sync .`)
	require.Zero(t, lose())
	require.Equal(t, "11", read(t, dir, "new"))
}

// realdisks compares the losses with those of real file systems. These cases have no counterpart there.
func TestMetadataIsLost(t *testing.T) {
	d, dir := mount(t)
	require.NoError(t, d.KeepNames(time.Time{}))
	sh := func(script string) { command(t, "sh", "-ec", "cd "+dir+"\n"+script) }
	lose := func() []string {
		paths, err := d.LoseMetadata(func() bool { return false })
		require.NoError(t, err)
		_, err = d.LoseUnsynced(nil)
		require.NoError(t, err)
		return paths
	}
	sh(`mkdir snap old; sync .; mv before snap/db; ! mkdir snap`)
	require.Equal(t, []string{"before", "snap/db"}, lose())
	require.Equal(t, "there before", read(t, dir, "before"))
	require.Empty(t, lose())

	sh(`mv before a; rmdir old`)
	require.Empty(t, lose(), "the removal of a directory is durable, and so is all before it")
	sh(`mkdir outer; mv a b; mv snap outer`)
	require.Empty(t, lose(), "so is the move of a directory")

	sh(`mv b c; ! rmdir outer`)
	require.Equal(t, []string{"b", "c"}, lose(), "a removal that fails makes nothing durable")

	sh(`mkdir gone`)
	gone, err := os.Open(filepath.Join(dir, "gone"))
	require.NoError(t, err)
	sh(`rmdir gone`)
	require.NoError(t, gone.Sync(), "a directory that was removed can be synced")
	require.NoError(t, gone.Close())

	sh(`mv b c`)
	_, err = d.LoseUnsynced(nil)
	require.NoError(t, err)
	require.Empty(t, lose(), "what has survived one power failure is on the disk")

	sh(`mv c earlier; touch 1.db; mv 1.db db; touch later`)
	paths, err := d.LoseMetadata(func() bool { return false }, "other", "*.db")
	require.NoError(t, err)
	require.Equal(t, []string{"later"}, paths, "a name that must be kept commits the journal up to its last change")
	sh(`mv earlier c; sync .`)

	sh(`rm c`)
	require.NoError(t, d.KeepNames(time.Time{}))
	require.Empty(t, lose(), "no file comes back to a wiped disk")
	sh(`touch before; sync before`)
	require.Empty(t, lose())
}

func TestTornWrites(t *testing.T) {
	d, dir := mount(t)
	const pages = 64
	name, text := filepath.Join(dir, "pages"), strings.Repeat("x", pages*4096)
	require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	lost, err := d.LoseUnsynced(rand.New(rand.NewPCG(1, 1)))
	require.NoError(t, err)
	require.Positive(t, lost.Pages)
	require.Less(t, lost.Pages, pages)
	require.Equal(t, pages-lost.Pages, strings.Count(read(t, dir, "pages"), "x")/4096)
}

// mapEnv names the file that a child process of the test binary writes and reads.
const mapEnv = "SUNDER_TEST_MAP"

// writeMapped writes pages of a file and checks that they are visible through a memory mapping, as bbolt expects.
// Opening the file again for reading must not interfere: bbolt does that to send a snapshot.
func writeMapped(name string) error {
	const pages, page = 16, 4096
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := f.Truncate(pages * page); err != nil {
		return err
	}
	seen, err := syscall.Mmap(int(f.Fd()), 0, pages*page, syscall.PROT_READ, syscall.MAP_SHARED)
	if err != nil {
		return err
	}
	var others errgroup.Group
	done := make(chan struct{})
	for range 2 {
		others.Go(func() error {
			for {
				select {
				case <-done:
					return nil
				default:
				}
				if _, err := os.ReadFile(name); err != nil {
					return err
				}
			}
		})
	}
	for i := range 5_000 {
		at := i % pages * page
		wrote := bytes.Repeat([]byte{byte(i/pages%255 + 1)}, page)
		_, err := f.WriteAt(wrote, int64(at))
		if err == nil && !bytes.Equal(wrote, seen[at:at+page]) {
			err = fmt.Errorf("page %d has %d after %d was written to it", i%pages, seen[at], wrote[0])
		}
		if err != nil {
			close(done)
			return errors.Join(err, others.Wait())
		}
	}
	close(done)
	return others.Wait()
}

// A memory mapping shows the process's own writes.
func TestMappedFiles(t *testing.T) {
	_, dir := mount(t)
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), mapEnv+"="+filepath.Join(dir, "db"))
	output, err := cmd.CombinedOutput()
	require.NoError(t, err, string(output))
}

// System calls fail as configured. Data from a failed sync is lost in a power failure, even if the next sync succeeds.
func TestCallsThatFail(t *testing.T) {
	d, dir := mount(t)
	f, err := os.Create(filepath.Join(dir, "log"))
	require.NoError(t, err)
	write := func(text string) error { _, err := f.WriteString(text); return err }
	require.NoError(t, write("synced,"))
	require.NoError(t, f.Sync())

	felt := d.Fail(node.SyncFails)
	require.NoError(t, f.Sync(), "there is nothing to write")
	require.NoError(t, write("not synced"))
	require.ErrorIs(t, f.Sync(), syscall.EIO)
	<-felt
	require.NoError(t, f.Sync(), "it is told once")
	require.Equal(t, "synced,not synced", read(t, dir, "log"))

	felt = d.Fail(node.ReadsFail)
	_, err = f.ReadAt(make([]byte, 1), 0)
	require.ErrorIs(t, err, syscall.EIO, "although it was just written")
	<-felt
	d.Fail("")
	require.Equal(t, "synced,not synced", read(t, dir, "log"))

	felt = d.Fail(node.WritesFail)
	require.ErrorIs(t, write("more"), syscall.EIO)
	<-felt
	d.Fail(node.DiskFull)
	require.ErrorIs(t, write("more"), syscall.ENOSPC)
	_, err = os.Create(filepath.Join(dir, "new"))
	require.ErrorIs(t, err, syscall.ENOSPC)
	d.Fail("")
	require.NoError(t, f.Close())

	lost, err := d.LoseUnsynced(nil)
	require.NoError(t, err)
	require.Equal(t, node.DiskLoss{Files: 1, Pages: 1}, lost)
	require.Equal(t, "synced,", read(t, dir, "log"))
}

func TestSingleErrors(t *testing.T) {
	d, dir := mount(t)
	create := func(name string) *os.File {
		f, err := os.Create(filepath.Join(dir, name))
		require.NoError(t, err)
		return f
	}
	write := func(f *os.File, text string) error { _, err := f.WriteString(text); return err }
	busy, quiet := create("busy"), create("quiet")
	require.NoError(t, write(busy, "a"))

	for how, want := range map[node.DiskError]error{node.OneWriteFails: syscall.EIO, node.FullOnce: syscall.ENOSPC} {
		felt := d.Fail(how.Sparing(1))
		for range 3 {
			require.NoError(t, write(busy, "a"))
		}
		require.ErrorIs(t, write(quiet, "lost"), want)
		<-felt
		require.NoError(t, write(quiet, "b"))
	}
	require.Equal(t, "bb", read(t, dir, "quiet"))

	large := create("large")
	felt := d.Fail(node.ShortWrite)
	require.NoError(t, write(quiet, "b"), "it is within a page")
	n, err := large.Write(make([]byte, 10000))
	require.ErrorIs(t, err, syscall.ENOSPC)
	require.Equal(t, 8192, n)
	<-felt
	require.NoError(t, write(large, "the rest"))

	require.NoError(t, quiet.Sync())
	d.Fail(node.OneSyncFails)
	require.NoError(t, write(quiet, "not synced"))
	require.ErrorIs(t, quiet.Sync(), syscall.EIO)
	require.NoError(t, errors.Join(busy.Close(), quiet.Close(), large.Close()))
	require.Eventually(t, func() bool { return read(t, dir, "quiet") == "bbb" }, time.Minute, time.Millisecond,
		"the data leaves the cache with the last handle")
	require.Equal(t, "aaaaaaa", read(t, dir, "busy"), "other unsynced data stays")
}

func TestEverySyncFailsUntilTheHeal(t *testing.T) {
	d, dir := mount(t)
	log, err := os.Create(filepath.Join(dir, "log"))
	require.NoError(t, err)
	d.Fail(node.EverySyncFails)
	for range 3 {
		_, err := log.WriteString("entry")
		require.NoError(t, err)
		require.ErrorIs(t, log.Sync(), syscall.EIO)
	}
	d.Fail("")
	require.NoError(t, errors.Join(log.Sync(), log.Close()))
}

func TestACaughtSyncWaitsForTheHeal(t *testing.T) {
	d, dir := mount(t)
	log := filepath.Join(dir, "log")
	require.NoError(t, os.WriteFile(log, make([]byte, 1000), 0o600))
	felt := d.Fail(node.CatchSync)
	sync := exec.CommandContext(t.Context(), "sync", log) // the disk never delays its own process
	require.NoError(t, sync.Start())
	<-felt
	d.Fail("")
	require.NoError(t, sync.Wait())
	lost, err := d.LoseUnsynced(nil)
	require.NoError(t, err)
	require.Zero(t, lost)
}

// O_SYNC makes only its own write durable, and that write can fail like a sync. So can the sync of a directory.
func TestOtherWaysToSync(t *testing.T) {
	d, dir := mount(t)
	name := filepath.Join(dir, "log")
	// write uses dd to write a letter into a page of the file.
	write := func(letter string, page int, flags ...string) error {
		cmd := exec.CommandContext(t.Context(), "dd",
			append([]string{"of=" + name, "bs=4096", "seek=" + strconv.Itoa(page), "conv=notrunc"}, flags...)...)
		cmd.Stdin = strings.NewReader(letter)
		return cmd.Run()
	}
	survivors := func() string {
		_, err := d.LoseUnsynced(nil)
		require.NoError(t, err)
		return strings.ReplaceAll(read(t, dir, "log"), "\x00", "")
	}
	require.NoError(t, write("a", 0))
	require.NoError(t, write("b", 1, "oflag=sync"))
	require.Equal(t, "b", survivors())

	require.NoError(t, write("c", 2))
	require.NoError(t, write("d", 3, "oflag=dsync", "conv=fsync"))
	require.Equal(t, "bcd", survivors(), "an explicit sync is for the whole file")

	felt := d.Fail(node.SyncFails)
	require.Error(t, write("e", 4, "oflag=sync"))
	<-felt
	require.Equal(t, "bcd", survivors())

	felt = d.Fail(node.SyncFails)
	listing, err := os.Open(dir)
	require.NoError(t, err)
	require.ErrorIs(t, listing.Sync(), syscall.EIO)
	<-felt
	require.NoError(t, errors.Join(listing.Sync(), listing.Close()))
}

// A full disk has room only where fallocate has reserved some.
func TestFullDisk(t *testing.T) {
	d, dir := mount(t)
	f, err := os.Create(filepath.Join(dir, "log"))
	require.NoError(t, err)
	defer f.Close()
	require.NoError(t, syscall.Fallocate(int(f.Fd()), 0, 0, 4096))
	require.NoError(t, syscall.Fallocate(int(f.Fd()), 0, 4096, 4096))
	write := func(at int64) error { _, err := f.WriteAt([]byte("entry"), at); return err }
	d.Fail(node.DiskFull)
	require.NoError(t, write(4094))
	require.ErrorIs(t, write(8192), syscall.ENOSPC)
	require.NoError(t, f.Truncate(100))
	require.NoError(t, write(0))
	require.ErrorIs(t, write(4094), syscall.ENOSPC, "truncation releases the space")
	require.ErrorIs(t, os.Mkdir(filepath.Join(dir, "new"), 0o700), syscall.ENOSPC)
}

// A stalled sync returns when the fault is healed, or when the process is killed.
func TestStalledDisk(t *testing.T) {
	d, dir := mount(t)
	felt := d.SlowSyncs(time.Hour)
	start := func() *exec.Cmd {
		c := exec.Command("dd", "if=/dev/zero", "of="+filepath.Join(dir, "new"), "count=1", "conv=fsync")
		require.NoError(t, c.Start())
		return c
	}
	killed := start()
	<-felt
	require.NoError(t, killed.Process.Kill())
	require.Error(t, killed.Wait())

	f, err := os.Create(filepath.Join(dir, "ours"))
	require.NoError(t, err)
	require.NoError(t, errors.Join(f.Sync(), f.Close()), "what the controller does to the files does not wait")
	felt = d.SlowSyncs(time.Hour)
	patient := start()
	<-felt
	require.NoError(t, patient.Process.Signal(syscall.SIGCONT), "a signal that is not its end does not wake it")
	d.SlowSyncs(0)
	require.NoError(t, patient.Wait())
}

func BenchmarkSyncedWrites(b *testing.B) {
	for _, where := range []string{"machine", "disk"} {
		b.Run(where, func(b *testing.B) {
			dir := b.TempDir()
			if where == "disk" {
				d, err := disk.Mount(dir)
				require.NoError(b, err)
				defer func() { require.NoError(b, d.Close()) }()
			}
			f, err := os.Create(filepath.Join(dir, "log"))
			require.NoError(b, err)
			defer f.Close()
			record := make([]byte, 2048)
			for b.Loop() {
				_, err := f.Write(record)
				require.NoError(b, err)
				require.NoError(b, f.Sync())
			}
		})
	}
}

func TestSyncAndSyncfs(t *testing.T) {
	for command, want := range map[string]string{"true": "", "sync": "new\n", "sync -f .": "new\n", "sync -f /proc": ""} {
		t.Run(command, func(t *testing.T) {
			d, dir := mount(t)
			thread := process.NewThread()
			defer thread.Close()
			require.NoError(t, thread.Do(d.ServeSyncs))

			server := exec.Command("sh", "-c", `cd "$0" && echo new >log && `+command, dir)
			require.NoError(t, thread.Start(server))
			require.NoError(t, server.Wait())
			_, err := d.LoseUnsynced(nil)
			require.NoError(t, err)
			require.Equal(t, want, read(t, dir, "log"))
		})
	}
}
