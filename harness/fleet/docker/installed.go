package docker

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path"
	"runtime"
	"strings"

	"github.com/sunder-dev/sunder/harness/programs"
)

// filesImages is the repository of images of installed programs. The tag is a digest of the content.
const filesImages = "sunder/files:"

// filesImage returns an image that contains only the given files of this machine and their dependencies. If it has to
// build the image, it writes a message to say.
func (e *Engine) filesImage(ctx context.Context, files []string, say io.Writer) (ref string, err error) {
	if err := runsHere(e); err != nil {
		return "", err
	}
	all, err := programs.Closure(files)
	if err != nil {
		return "", fmt.Errorf("programs of this machine: %w", err)
	}
	digest := sha256.New()
	fmt.Fprintln(digest, os.Getenv("PATH"))
	for _, p := range all {
		info, err := os.Lstat(p)
		if err != nil {
			return "", err
		}
		fmt.Fprintf(digest, "%s %d %d\n", p, info.Size(), info.ModTime().UnixNano())
	}
	ref = filesImages + hex.EncodeToString(digest.Sum(nil))[:12]
	if _, ok, err := e.HasImage(ctx, ref); ok || err != nil {
		return ref, err
	}
	fmt.Fprintf(say, "making image %s of %s, with their dependencies\n", ref, strings.Join(files, ", "))
	write := func(w io.Writer) error { return writeFiles(w, all) }
	// The files have the same paths in the image, so PATH applies there too.
	return ref, e.importLayer(
		ctx,
		ref,
		"programs of this machine",
		[]string{fmt.Sprintf("ENV PATH=%q", os.Getenv("PATH"))},
		write,
	)
}

// runsHere returns an error if this machine's programs cannot run in the engine's containers.
func runsHere(e *Engine) error {
	if runtime.GOOS != "linux" || runtime.GOARCH != e.arch() {
		return fmt.Errorf("the engine runs programs for linux/%s, but this machine's are for %s/%s",
			e.arch(), runtime.GOOS, runtime.GOARCH)
	}
	return nil
}

// writeFiles writes a layer with the given files, links and directories, at their paths on this machine.
func writeFiles(w io.Writer, all []string) error {
	t := tar.NewWriter(w)
	made := map[string]bool{"/": true}
	var directory func(p string) error
	directory = func(p string) error {
		if made[p] {
			return nil
		}
		made[p] = true
		if err := directory(path.Dir(p)); err != nil {
			return err
		}
		mode := int64(0o755)
		if p == "/tmp" {
			mode = 0o1777
		}
		return t.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: p[1:] + "/", Mode: mode})
	}
	for _, d := range []string{containerData, "/tmp"} {
		if err := directory(d); err != nil {
			return err
		}
	}
	for _, p := range all {
		if err := directory(path.Dir(p)); err != nil {
			return err
		}
		if err := writeFile(t, p, directory); err != nil {
			return fmt.Errorf("%s: %w", p, err)
		}
	}
	return t.Close()
}

func writeFile(t *tar.Writer, p string, directory func(string) error) error {
	info, err := os.Lstat(p)
	if err != nil {
		return err
	}
	switch {
	case info.IsDir():
		return directory(p)
	case info.Mode()&os.ModeSymlink != 0:
		target, err := os.Readlink(p)
		if err != nil {
			return err
		}
		return t.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: p[1:], Linkname: target, Mode: 0o777})
	case !info.Mode().IsRegular():
		return nil
	}
	f, err := os.Open(p)
	if err != nil {
		return err
	}
	defer f.Close()
	header := &tar.Header{Typeflag: tar.TypeReg, Name: p[1:], Mode: int64(info.Mode().Perm()), Size: info.Size()}
	if err := t.WriteHeader(header); err != nil {
		return err
	}
	_, err = io.Copy(t, f)
	return err
}
