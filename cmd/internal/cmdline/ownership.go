package cmdline

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/sunder-dev/sunder/harness/foreign"
)

// OwnershipRemedy returns advice for an error about a file of another user inside a directory of this one, which is
// what a command under sudo leaves behind. For any other error it returns "".
func OwnershipRemedy(err error) string {
	denied, ok := errors.AsType[*fs.PathError](err)
	if !ok || !errors.Is(denied, syscall.EACCES) {
		return ""
	}
	path, err := filepath.Abs(denied.Path)
	if err != nil {
		return ""
	}
	taken := topForeignPath(path, os.Geteuid())
	if taken == "" {
		return ""
	}
	return fmt.Sprintf(`Another user owns %s. If a run with sudo made it, take it back: sudo chown -R "$(id -un):" %s`,
		taken, foreign.Quote(taken))
}

// topForeignPath returns the entry of the last directory on a path that the user owns, if that entry is not theirs. It
// returns "" if there is none.
func topForeignPath(path string, user int) (top string) {
	for ; path != filepath.Dir(path); path = filepath.Dir(path) {
		info, err := os.Lstat(path)
		switch {
		case err != nil: // it was to be created, or is hidden by a directory above
		case info.Mode()&fs.ModeSymlink != 0: // it may lead out of the user's directories
			return ""
		case int(info.Sys().(*syscall.Stat_t).Uid) == user:
			return top
		default:
			top = path
		}
	}
	return ""
}
