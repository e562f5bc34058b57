// Package revision copies a revision out of a git repository, without changing the repository or its working tree.
package revision

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// readOnly are the settings that keep git from writing a shared index into the repository, and from running its hooks
// and its file system monitor.
var readOnly = []string{"-c", "core.splitIndex=false", "-c", "core.hooksPath=" + os.DevNull, "-c", "core.fsmonitor="}

// Top returns the top directory of the working tree that contains dir, or "" if there is none.
func Top(ctx context.Context, dir string) string {
	out, _ := exec.CommandContext(ctx, "git", "-C", dir, "rev-parse", "--show-toplevel").Output() // empty after an error
	return strings.TrimSuffix(string(out), "\n")
}

// TracksBoth reports whether one repository has committed two files, and the second as it is now.
func TracksBoth(first, second string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	first, _ = filepath.Abs(first) // without a working directory, git finds neither
	second, _ = filepath.Abs(second)
	succeeds := func(args ...string) bool {
		args = slices.Concat(readOnly, []string{"--literal-pathspecs", "-C", filepath.Dir(first)}, args)
		return exec.CommandContext(ctx, "git", args...).Run() == nil
	}
	return succeeds("ls-files", "--error-unmatch", "--", first, second) &&
		succeeds("--no-optional-locks", "diff", "--quiet", "--no-ext-diff", "HEAD", "--", second)
}

// Export writes the files of a revision below scratch, an absolute path. dir is any directory of the working tree, and
// the result is the same directory in the copy. Submodules stay empty.
func Export(ctx context.Context, dir, revision, scratch string) (string, error) {
	git := func(in string, args ...string) (string, error) {
		var stderr bytes.Buffer
		cmd := exec.CommandContext(ctx, "git", slices.Concat(readOnly, args)...)
		cmd.Dir, cmd.Stderr = in, &stderr
		cmd.Env = append(os.Environ(), "GIT_INDEX_FILE="+filepath.Join(scratch, "index"))
		out, err := cmd.Output()
		if err != nil {
			return "", fmt.Errorf("git %s: %w: %s", args[0], err, strings.TrimSpace(stderr.String()))
		}
		return strings.TrimSuffix(string(out), "\n"), nil
	}
	place, err := git(dir, "rev-parse", "--show-toplevel", "--show-prefix")
	if err != nil {
		return "", err
	}
	top, below, _ := strings.Cut(place, "\n")
	tree, err := git(top, "rev-parse", "--verify", "--end-of-options", revision+"^{tree}")
	if err != nil {
		return "", fmt.Errorf("%s has no revision %q; a shallow clone may have to fetch it: %w", top, revision, err)
	}
	if _, err := git(top, "read-tree", tree); err != nil {
		return "", err
	}
	copied := filepath.Join(scratch, "tree")
	_, err = git(top, "checkout-index", "--all", "--prefix="+copied+"/") // git archive would obey export-ignore
	return filepath.Join(copied, below), err
}
