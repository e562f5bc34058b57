package programs

import (
	"context"
	"encoding/json"
	"fmt"
	"go/version"
	"io"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/sunder-dev/sunder/harness/clock"
)

// oldestGo is the oldest Go that compiles the code which sunder adds to a program.
const oldestGo = "go1.24.0"

// A goChoice decides which version of Go builds a program. It starts with the one that the user's go command would use,
// and changes only if that cannot build the program.
type goChoice struct {
	installed string // the version outside any module
	setting   string // GOTOOLCHAIN; empty before Go 1.21, which cannot run other versions
	needed    string // the oldest version that the program is known to accept
	chosen    string
}

// newGoChoice asks the go command on PATH for its version.
func newGoChoice(ctx context.Context) (*goChoice, error) {
	program, err := exec.LookPath("go")
	if err != nil {
		return nil, errNoGo
	}
	outsideModules := toolchain{program: program, dir: string(filepath.Separator)}
	out, err := outsideModules.run(ctx, io.Discard, "env", "-json", "GOVERSION", "GOTOOLCHAIN")
	if err != nil {
		return nil, err
	}
	var env struct{ GOVERSION, GOTOOLCHAIN string }
	if err := json.Unmarshal(out, &env); err != nil {
		return nil, fmt.Errorf("go env: %w", err)
	}
	installed := releaseOf(env.GOVERSION)
	return &goChoice{installed: installed, setting: env.GOTOOLCHAIN, chosen: installed}, nil
}

var goRelease = regexp.MustCompile(`go1\.\d+(\.\d+|rc\d+|beta\d+)?`)

// releaseOf returns the release in a value of GOVERSION, such as "go1.26.1 X:boringcrypto" or "devel go1.27-a1b2c3".
func releaseOf(goVersion string) string { return goRelease.FindString(goVersion) }

// override returns the value of GOTOOLCHAIN that selects the chosen version, or "" if the user's does.
func (c *goChoice) override() string {
	switch {
	case c.chosen == c.installed:
		return ""
	case c.setting == "path" || strings.HasSuffix(c.setting, "+path"): // the user forbids downloads
		return c.chosen + "+path"
	}
	return c.chosen
}

// checkSwitch returns an error, with the remedy, if the go command may not run the wanted version.
func (c *goChoice) checkSwitch(wanted string) error {
	switch c.setting {
	case "":
		return fmt.Errorf("the go command on PATH is %s, which cannot run other versions; install %s from "+
			"https://go.dev/dl", c.installed, wanted)
	case "local":
		return fmt.Errorf("the go command on PATH is %s, and GOTOOLCHAIN=local forbids other versions; set "+
			"GOTOOLCHAIN=auto, or install %s", c.installed, wanted)
	}
	return nil
}

// require chooses a version that is at least as new as the given one, which a go.mod may have written as "go1.26".
func (c *goChoice) require(needed string) error {
	if version.Compare(needed, c.needed) > 0 {
		c.needed = needed
	}
	if version.Compare(c.chosen, needed) >= 0 {
		return nil
	}
	wanted := clock.KnownGo
	if version.Compare(wanted, needed) < 0 {
		wanted = needed
	}
	if wanted == version.Lang(wanted) { // a version of the language is no release
		wanted += ".0"
	}
	if err := c.checkSwitch(wanted); err != nil {
		return fmt.Errorf("it needs %s or later, but %w", needed, err)
	}
	c.chosen = wanted
	return nil
}

// learn notes the versions that the modules of a program need.
func (c *goChoice) learn(packages []listedPackage) {
	for _, p := range packages {
		if p.Module != nil && version.Compare("go"+p.Module.GoVersion, c.needed) > 0 {
			c.needed = "go" + p.Module.GoVersion
		}
	}
}

// canFallBack reports whether [clock.KnownGo] is worth a try after the chosen version has failed.
func (c *goChoice) canFallBack() bool {
	return c.chosen != clock.KnownGo && version.Compare(clock.KnownGo, c.needed) >= 0
}

// fallBack chooses [clock.KnownGo].
func (c *goChoice) fallBack() error {
	if err := c.checkSwitch(clock.KnownGo); err != nil {
		return fmt.Errorf("sunder would try %s, but %w", clock.KnownGo, err)
	}
	c.chosen = clock.KnownGo
	return nil
}

// tooOld matches the go command's refusal of a module that needs a newer Go. Only "go get" switches versions for a
// dependency, and it takes the newest, which the clock overlay may not fit.
var tooOld = regexp.MustCompile(`requires go >= (1\.\w+(?:\.\d+)?)`)

// neededGo returns the version that an error of the go command asks for, or "".
func neededGo(err error) (needed string) {
	for _, match := range tooOld.FindAllStringSubmatch(err.Error(), -1) {
		if version.Compare("go"+match[1], needed) > 0 {
			needed = "go" + match[1]
		}
	}
	return needed
}
