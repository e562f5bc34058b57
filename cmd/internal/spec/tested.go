package spec

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/fingerprint"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/programs"
)

// Tested returns the facts of a run that the text of its flags does not show: the server's version or source, and the
// content of the files that affect a verdict. It needs parsed flags, but no plan. A key has the same value for all runs
// that have it. Unless the source is pinned, Tested takes a snapshot, whose progress goes to say.
func (s *Spec) Tested(ctx context.Context, say io.Writer) (fingerprint.Facts, error) {
	facts := fingerprint.Facts{}
	if err := s.addServer(ctx, facts, say); err != nil {
		return nil, err
	}

	for kind, paths := range s.inputFiles() {
		for _, path := range paths {
			if path == "" {
				continue
			}
			if err := facts.AddFile(kind, path); err != nil {
				return nil, err
			}
		}
	}
	return facts, nil
}

func (s *Spec) addServer(ctx context.Context, facts fingerprint.Facts, say io.Writer) error {
	key := "target " + s.Target
	if strings.HasPrefix(s.Target, targetset.ExamplePrefix) { // it is part of sunder, and need not be installed
		facts[key] = ownRevision()
		return nil
	}

	t, err := s.resolveTarget()
	if err != nil {
		return err
	}
	if t.Source != nil {
		snapshot, err := t.Source.Recipe.Checkout.Snapshot(ctx, say)
		if err != nil {
			return err
		}
		facts.Add("source", cmp.Or(s.Source, s.Target), filepath.Base(snapshot))
	}

	switch {
	case s.Parts.Targets.IsFile(s.Target):
		path, _ := targetset.SplitFile(s.Target)
		return facts.AddTargetFile(path)
	case t.Source != nil: // the flags name any other versions
	case t.Entry.Version == "":
		facts[key] = ownRevision()
	case len(s.Bugs) > 0: // their default version may be another
		facts[key+" with planted bugs"] = strings.Join(t.Versions, ",")
	default:
		facts[key] = strings.Join(t.Versions, ",")
	}
	return nil
}

// ownRevision identifies the source of this program.
func ownRevision() string {
	build := sunder.BuildInfo()
	if revision := build["revision"]; revision != "" {
		return fmt.Sprintf("sunder %.12s", revision)
	}
	return "sunder " + build["sunder"]
}

// schedulePath returns the path of --schedule. Of a run directory, only the schedule counts, if it has one.
func (s *Spec) schedulePath() string {
	file := filepath.Join(s.Schedule, history.ScheduleFile)
	if _, err := os.Stat(file); err == nil && s.Schedule != "" {
		return file
	}
	return s.Schedule
}

// versionPrefix begins a value of --program that is for one of several versions.
var versionPrefix = regexp.MustCompile(`^v?\d+\.[^/=]*=`)

// inputFiles returns the paths that affect a verdict, by flag. The path of a flag that is not set is empty.
func (s *Spec) inputFiles() map[string][]string {
	files := map[string][]string{
		"accept":        {s.option("accept")},
		"attach":        {s.option("attach")},
		"schedule":      {s.schedulePath()},
		"server-config": programs.SplitPaths(s.option("server-config")),
		"target-flag":   {s.TargetFlags["config-file"], s.TargetFlags["config-dir"]},
	}
	for _, program := range programs.SplitPaths(s.option("program")) {
		path := versionPrefix.ReplaceAllString(program, "")
		files["program"] = append(files["program"], path)
	}
	return files
}
