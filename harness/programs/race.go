package programs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
)

// canBuildRace returns an error, with the remedy, unless this machine can build a [Recipe] with Race for its own
// architecture. It links a small C program, which takes a fraction of a second.
func canBuildRace(ctx context.Context) (err error) {
	if runtime.GOOS != "linux" {
		return errors.New("a server with the race detector can be built only on Linux")
	}
	dir, err := os.MkdirTemp("", "sunder-race-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	t, err := findToolchain(ctx, dir, "")
	if err != nil {
		return err
	}
	out, err := t.run(ctx, io.Discard, "env", "CC")
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "main.c"), []byte("int main(void) { return 0; }\n"), 0o644); err != nil {
		return err
	}
	words := append(strings.Fields(string(out)), "-static", "-pthread", "main.c")
	link := exec.CommandContext(ctx, words[0], words[1:]...)
	link.Dir = dir
	output, err := link.CombinedOutput()
	if err == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	return fmt.Errorf("the race detector needs a C compiler and a static C library; install gcc and libc6-dev or "+
		"glibc-static, or set CC: %s", strings.TrimSpace(err.Error()+"\n"+tail(string(output))))
}

// checkRace returns an error if the recipe needs the race detector, and that cannot be built for an architecture.
func (r Recipe) checkRace(ctx context.Context, arch string) error {
	switch {
	case !r.Race:
		return nil
	case arch != runtime.GOARCH:
		return fmt.Errorf("a server with the race detector can be built only for this machine's architecture, not for %s",
			arch)
	}
	return canBuildRace(ctx)
}
