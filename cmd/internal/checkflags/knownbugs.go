package checkflags

import (
	"fmt"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// knownBugsFlag says how to treat known upstream bugs; it implements [pflag.Value].
type knownBugsFlag string

const (
	tolerateKnownBugs knownBugsFlag = "tolerate"
	failOnKnownBugs   knownBugsFlag = "fail"
)

func (k *knownBugsFlag) String() string { return string(*k) }
func (k *knownBugsFlag) Type() string   { return "string" }

func (k *knownBugsFlag) Set(text string) error {
	if value := knownBugsFlag(text); value == tolerateKnownBugs || value == failOnKnownBugs {
		*k = value
		return nil
	}
	return fmt.Errorf("use %s or %s", tolerateKnownBugs, failOnKnownBugs)
}

// acceptFile is the file of --accept. See docs/etcd-consul/nightly.md#known-bugs.
type acceptFile struct {
	// Findings lists the findings to tolerate.
	Findings []struct {
		// Signature is the exact signature that a run prints, such as "lease/broken-lease/early-expiry". It is
		// required.
		Signature string `yaml:"signature"`
		// Reason says why the finding is acceptable, and is shown with it. It is required.
		Reason string `yaml:"reason"`
	} `yaml:"findings"`
}

// Accept is a file of accepted findings; it implements [pflag.Value].
type Accept struct {
	path     string
	findings []history.KnownBug
}

func (a *Accept) String() string { return a.path }
func (a *Accept) Type() string   { return "file" }

// Reasons returns the reasons by signature.
func (a *Accept) Reasons() map[string]string {
	reasons := map[string]string{}
	for _, f := range a.findings {
		reasons[f.Signatures[0]] = f.About
	}
	return reasons
}

func (a *Accept) Set(path string) error {
	*a = (Accept{path: path})
	if path == "" { // the default, which a run records like any other value
		return nil
	}
	var file acceptFile
	doc, err := yamlfile.Load(path, &file)
	if err != nil {
		return err
	}
	for i, e := range file.Findings {
		line, _ := doc.Locate(fmt.Sprintf("findings[%d]", i))
		switch reason := strings.Join(strings.Fields(e.Reason), " "); {
		case !strings.Contains(e.Signature, "/"):
			return fmt.Errorf("%s:%d: a finding needs its signature as a run prints it, such as "+
				"lease/broken-lease/early-expiry, got %q", path, line, e.Signature)
		case reason == "":
			return fmt.Errorf("%s:%d: give a reason for accepting %q", path, line, e.Signature)
		default:
			a.findings = append(a.findings, history.KnownBug{About: reason, Signatures: []string{e.Signature}, Tolerated: true})
		}
	}
	return nil
}
