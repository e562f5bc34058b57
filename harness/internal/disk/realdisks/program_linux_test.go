//go:build integration

package realdisks

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

const pageSize = 4096

// A program is a list of calls, such as "create d/x; append d/x; fsync d/x; rename d/x a". It starts from [initial].
type program string

// initial makes the files that are durable when a program starts.
const initial program = "mkdir d; mkdir e; create a; append a; append a; create b; append b; create d/c; append d/c"

// run makes the calls in a directory. Each gets a number from first on, which marks the pages that it writes. A new
// file has the number in its permissions, so that it can be recognized under any name.
func (p program) run(dir string, first int) error {
	for i, text := range strings.Split(string(p), "; ") {
		if err := call(dir, strings.Fields(text), first+i); err != nil {
			return fmt.Errorf("%s: %w", text, err)
		}
	}
	return nil
}

// firstNumber is that of a program's first call. The lower ones are for [initial].
const firstNumber = 10

func call(dir string, words []string, number int) (err error) {
	verb, path := words[0], filepath.Join(dir, words[1])
	flags := unix.O_RDWR
	switch verb {
	case "mkdir":
		return unix.Mkdir(path, 0o700|uint32(number))
	case "rename":
		return unix.Rename(path, filepath.Join(dir, words[2]))
	case "delete":
		return unix.Unlink(path)
	case "create":
		flags |= unix.O_CREAT | unix.O_EXCL
	case "append":
		flags |= unix.O_APPEND
	case "fsync", "fdatasync":
		flags = unix.O_RDONLY
	}
	fd, err := unix.Open(path, flags|unix.O_CLOEXEC, 0o700|uint32(number))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unix.Close(fd)) }()
	switch verb {
	case "create":
	case "append", "overwrite":
		_, err = unix.Write(fd, bytes.Repeat([]byte{byte(number)}, pageSize))
	case "truncate": // by one page
		var is unix.Stat_t
		if err = unix.Fstat(fd, &is); err == nil {
			err = unix.Ftruncate(fd, is.Size-pageSize)
		}
	case "fsync":
		err = unix.Fsync(fd)
	case "fdatasync":
		err = unix.Fdatasync(fd)
	default:
		err = errors.New("unknown call")
	}
	return err
}

// movesOn reports whether a file is renamed and then leaves its new name, and changes its directory on the way. btrfs
// can then bring back a file that the rename had replaced, and yet keep the other changes. The simulated disk cannot.
func (p program) movesOn() bool {
	cameFrom := map[string]string{} // the former directory, by new name
	for text := range strings.SplitSeq(string(p), "; ") {
		words := strings.Fields(text)
		verb, from, to := words[0], words[1], words[len(words)-1]
		if verb != "rename" && verb != "delete" {
			continue
		}
		dir := filepath.Dir(from)
		if former, renamed := cameFrom[from]; renamed && (former != dir || filepath.Dir(to) != dir) {
			return true
		}
		if verb == "rename" {
			cameFrom[to] = dir
		}
	}
	return false
}

// takesBack reports whether a truncation may cancel an append before an fdatasync. ext4 then has nothing to commit and
// can lose a rename, which the simulated disk keeps.
func (p program) takesBack() bool {
	cancels := regexp.MustCompile("append.*truncate.*fdatasync").MatchString(string(p))
	return cancels && strings.Contains(string(p), "rename")
}

// serve runs the programs of lines "directory<tab>program", and answers each with its error.
func serve(in io.Reader, out io.Writer) {
	for lines := bufio.NewScanner(in); lines.Scan(); {
		dir, text, _ := strings.Cut(lines.Text(), "\t")
		fmt.Fprintln(out, program(text).run(dir, firstNumber))
	}
}

// randomProgram returns a few calls that all succeed. It prefers the file of the last call, as real programs do.
func randomProgram(r *rand.Rand) program {
	pages := map[string]int{"a": 2, "b": 1, "d/c": 1}
	dirs := []string{".", "d", "e"}
	pick := func(from []string) string { return from[r.IntN(len(from))] }
	var calls []string
	var file string
	for length := 3 + r.IntN(6); len(calls) < length && len(pages) > 0; {
		files := slices.Sorted(maps.Keys(pages))
		if _, exists := pages[file]; !exists || r.IntN(3) == 0 {
			file = pick(files)
		}
		fresh := filepath.Join(pick([]string{filepath.Dir(file), pick(dirs)}), fmt.Sprint("n", len(calls)))
		verb := pick(strings.Fields("create create append append overwrite truncate rename rename rename delete mkdir " +
			"fsync fsync fdatasync fdatasync"))
		operands := file
		switch verb {
		case "create":
			file, operands = fresh, fresh
			pages[file] = 0
		case "mkdir":
			operands = fresh
			dirs = append(dirs, fresh)
		case "append":
			pages[file]++
		case "overwrite", "truncate":
			if pages[file] == 0 {
				continue
			}
			if verb == "truncate" {
				pages[file]--
			}
		case "rename":
			to := pick([]string{fresh, pick(files)})
			if to == file {
				continue
			}
			operands += " " + to
			pages[to] = pages[file]
			delete(pages, file)
			file = to
		case "delete":
			delete(pages, file)
		default:
			operands = pick([]string{file, file, pick(files), pick(dirs), filepath.Dir(file)})
		}
		calls = append(calls, verb+" "+operands)
	}
	return program(strings.Join(calls, "; "))
}

// A state has the files and directories of a disk, by path.
type state map[string]file

// A file has the number of the call that created it, and those of the calls that wrote its pages.
type file struct {
	Number int
	Pages  string
}

func (s state) String() string { return fmt.Sprint(map[string]file(s)) }

func readState(dir string) (state, error) {
	s := state{}
	return s, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || path == dir {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		var content []byte
		if !e.IsDir() {
			content, err = os.ReadFile(path)
		}
		var pages []byte
		for page := range slices.Chunk(content, pageSize) {
			if bytes.Count(page, page[:1]) != pageSize {
				return fmt.Errorf("%s has a torn page", path)
			}
			pages = append(pages, page[0])
		}
		s[strings.TrimPrefix(path, dir+"/")] = file{int(info.Mode() & 0o77), fmt.Sprintf("%d", pages)}
		return err
	})
}

// lostNames returns the paths that do not lead to the same file as in the state before the power failure.
func (s state) lostNames(before state) (paths []string) {
	for _, path := range slices.Concat(slices.Collect(maps.Keys(s)), slices.Collect(maps.Keys(before))) {
		if s[path].Number != before[path].Number {
			paths = append(paths, path)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(paths)))
}

// lostData reports whether a file has other content than before the power failure, under whatever name.
func (s state) lostData(before state) bool {
	for _, is := range s {
		for _, was := range before {
			if is.Number == was.Number && is.Pages != was.Pages {
				return true
			}
		}
	}
	return false
}
