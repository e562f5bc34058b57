package nodeagent

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/sunder-dev/sunder/harness/node"
)

// locateProgram looks on the image's PATH for a program that is not where the official image has it. The node's log
// says if another path is used.
func (s *Service) locateProgram(spec node.Spec) (node.Spec, error) {
	if !s.inImage || len(spec.Prepare) > 0 { // such a command may create the program
		return spec, nil
	}
	usual := spec.Command[0]
	if _, err := os.Stat(usual); !filepath.IsAbs(usual) || !errors.Is(err, fs.ErrNotExist) {
		return spec, nil
	}
	name := filepath.Base(usual)
	found, err := exec.LookPath(name)
	if err != nil {
		return spec, fmt.Errorf("the image has no %s, and no %s on its PATH (%s); use an image that has either",
			usual, name, os.Getenv("PATH"))
	}
	s.send(Event{Output: fmt.Appendf(nil, "sunder: the image has no %s; running %s\n", usual, found)})
	spec.Command = slices.Concat([]string{found}, spec.Command[1:])
	return spec, nil
}
