package docker

import (
	"archive/tar"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/image"

	"github.com/sunder-dev/sunder/harness/programs"
)

// Image is an image that sunder built.
type Image struct {
	Ref     string
	Made    time.Time
	Bytes   int64
	Version string // a description of its content
}

// labelImage marks images that sunder built; its value describes their contents.
const labelImage = "sunder.image"

// Images lists the images that sunder built, by name.
func (e *Engine) Images(ctx context.Context) ([]Image, error) {
	list, err := e.client.ImageList(ctx, image.ListOptions{Filters: filters.NewArgs(filters.Arg("label", labelImage))})
	if err != nil {
		return nil, err
	}
	var images []Image
	for _, i := range list {
		for _, ref := range i.RepoTags {
			ref = strings.TrimPrefix(strings.TrimPrefix(ref, "docker.io/"), "localhost/") // Podman adds either
			images = append(images, Image{Ref: ref, Made: time.Unix(i.Created, 0), Bytes: i.Size, Version: i.Labels[labelImage]})
		}
	}
	slices.SortFunc(images, func(a, b Image) int { return cmp.Compare(a.Ref, b.Ref) })
	return images, nil
}

// HasImage reports whether the engine has an image, and its id.
func (e *Engine) HasImage(ctx context.Context, ref string) (id string, ok bool, err error) {
	i, err := retried(ctx, func() (image.InspectResponse, error) { return e.client.ImageInspect(ctx, ref) })
	if cerrdefs.IsNotFound(err) {
		return "", false, nil
	}
	return i.ID, err == nil, err
}

// readProgress reads an engine's stream of status messages, which also carries errors.
func readProgress(stream io.Reader, progress func(string)) error {
	for d := json.NewDecoder(stream); ; {
		var m struct {
			Status, ID     string
			ProgressDetail struct{ Current, Total int64 }
			ErrorDetail    *struct{ Message string }
			Error          string // Podman may send only this, which Docker has deprecated
		}
		switch err := d.Decode(&m); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case m.ErrorDetail != nil:
			return errors.New(cmp.Or(m.ErrorDetail.Message, m.Error, "the engine reported an error without a message"))
		case m.Error != "":
			return errors.New(m.Error)
		}

		line := strings.TrimSpace(m.ID + " " + m.Status)
		if done := m.ProgressDetail; done.Total > 0 {
			line += fmt.Sprintf(" %d %%", 100*done.Current/done.Total)
		}
		progress(line)
	}
}

// Import makes an image that contains only one static program.
func (e *Engine) Import(ctx context.Context, ref, program, at, version string) error {
	return e.importLayer(ctx, ref, version, []string{fmt.Sprintf("ENTRYPOINT [%q]", at)},
		func(w io.Writer) error { return writeLayer(w, program, at) })
}

// importLayer makes an image of one layer.
func (e *Engine) importLayer(
	ctx context.Context, ref, about string, changes []string, write func(io.Writer) error,
) error {
	layer, pipe := io.Pipe()
	go func() { pipe.CloseWithError(write(pipe)) }()
	defer layer.Close()
	answer, err := e.client.ImageImport(ctx, image.ImportSource{Source: layer, SourceName: "-"}, ref, image.ImportOptions{
		Message:  "made by sunder",
		Changes:  append(changes, fmt.Sprintf("LABEL %s=%q", labelImage, about)),
		Platform: "linux/" + e.arch(),
	})
	if err != nil {
		return fmt.Errorf("make image %s: %w", ref, err)
	}
	defer answer.Close()
	if err := readProgress(answer, func(string) {}); err != nil {
		return fmt.Errorf("make image %s: %w", ref, err)
	}
	if _, ok, err := e.HasImage(ctx, ref); err != nil || !ok {
		return errors.Join(fmt.Errorf("the engine imported image %s, but does not list it", ref), err)
	}
	return nil
}

// ownImages is the repository of images of sunder itself. The tag is a digest of the content.
const ownImages = "sunder/sunder:"

// cleanImages removes the unused images of other builds of sunder, and the unused images of installed programs. It
// returns their names.
func (e *Engine) cleanImages(ctx context.Context) (removed []string, err error) {
	_, digest, done, err := e.self(ctx, io.Discard)
	if err != nil {
		return nil, fmt.Errorf("all images of sunder were kept, because this program's image is unknown: %w", err)
	}
	done()
	list, err := e.Images(ctx)
	if err != nil {
		return nil, err
	}
	var errs []error
	slices.SortStableFunc(list, func(a, b Image) int { // earlier releases built images on those of files
		return cmp.Compare(rank(a.Ref), rank(b.Ref))
	})
	for _, i := range list {
		switch kind := rank(i.Ref); {
		case kind == notOwn || strings.HasPrefix(i.Ref, ownImages+digest):
			continue
		case kind == ofFiles && time.Since(i.Made) < fresh: // a run may be about to use it
			continue
		}
		// Without force, the engine keeps an image that a container uses.
		switch _, err := e.client.ImageRemove(ctx, i.Ref, image.RemoveOptions{}); {
		case err == nil:
			removed = append(removed, i.Ref)
		case !cerrdefs.IsConflict(err) && !cerrdefs.IsNotFound(err):
			errs = append(errs, fmt.Errorf("image %s: %w", i.Ref, err))
		}
	}
	return removed, errors.Join(errs...)
}

// self returns this build of sunder as a program for the engine's containers, and its digest. The program exists until
// done is called.
func (e *Engine) self(ctx context.Context, say io.Writer) (program, digest string, done func(), err error) {
	dir, err := os.MkdirTemp("", "sunder-*")
	if err != nil {
		return "", "", nil, err
	}
	done = func() { _ = os.RemoveAll(dir) } // best effort: it is a temporary directory
	if program, digest, err = programs.Self(ctx, e.arch(), dir, say); err != nil {
		done()
	}
	return program, digest, done, err
}

// The kinds of images, in the order in which they can be removed.
const (
	ofSelf = iota
	ofFiles
	notOwn
)

// fresh is the minimum age for removing an image of files. A run may be about to use a younger one.
const fresh = time.Hour

func rank(ref string) int {
	switch {
	case strings.HasPrefix(ref, ownImages):
		return ofSelf
	case strings.HasPrefix(ref, filesImages), strings.HasPrefix(ref, programs.CheckoutImages):
		return ofFiles
	}
	return notOwn
}

// OwnImage returns the image of this build of sunder, for agents and for built-in targets. If it has to build the
// image, it writes a message to say.
func (e *Engine) OwnImage(ctx context.Context, version string, say io.Writer) (ref string, err error) {
	program, digest, done, err := e.self(ctx, say)
	if err != nil {
		return "", err
	}
	defer done()
	ref = ownImages + digest
	if _, ok, err := e.HasImage(ctx, ref); ok || err != nil {
		return ref, err
	}
	fmt.Fprintf(say, "making image %s of this program\n", ref)
	return ref, e.Import(ctx, ref, program, agentProgram, "sunder "+version)
}

// writeLayer writes the only layer of an image: the program and the directories that lead to it.
func writeLayer(w io.Writer, program, at string) error {
	f, err := os.Open(program)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	t := tar.NewWriter(w)
	dirs := []string{strings.TrimPrefix(containerData, "/"), "tmp"}
	for d := path.Dir(at); d != "/"; d = path.Dir(d) {
		dirs = append(dirs, strings.TrimPrefix(d, "/"))
	}
	slices.Sort(dirs)
	for _, d := range dirs {
		if err := t.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: d + "/", Mode: 0o755}); err != nil {
			return err
		}
	}
	if err := t.WriteHeader(
		&tar.Header{Typeflag: tar.TypeReg, Name: strings.TrimPrefix(at, "/"), Mode: 0o755, Size: info.Size()},
	); err != nil {
		return err
	}
	if _, err := io.Copy(t, f); err != nil {
		return err
	}
	return t.Close()
}
