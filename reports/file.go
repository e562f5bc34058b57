package reports

import (
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
)

// ReplaceFile writes a file atomically, by renaming a temporary file. Its mode follows the umask.
func ReplaceFile(path string, write func(io.Writer) error) error {
	temporary := filepath.Join(filepath.Dir(path), ".next-"+rand.Text())
	next, err := os.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	err = errors.Join(write(next), next.Close())
	if err == nil {
		err = os.Rename(next.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(next.Name()))
	}
	return nil
}
