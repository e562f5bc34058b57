package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"io"
	"maps"
	"slices"

	"github.com/docker/docker/api/types/container"
)

// copyFiles writes files to a container's data directory, its only persistent and writable place.
func (f *Fleet) copyFiles(ctx context.Context, id string, files map[string]string) error {
	if len(files) == 0 {
		return nil
	}
	var archive bytes.Buffer
	t := tar.NewWriter(&archive)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := t.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(files[name]))}); err != nil {
			return err
		}
		if _, err := io.WriteString(t, files[name]); err != nil {
			return err
		}
	}
	if err := t.Close(); err != nil {
		return err
	}
	return f.engine.client.CopyToContainer(ctx, id, containerData, &archive, container.CopyToContainerOptions{})
}
