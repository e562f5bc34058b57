package score

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/reports/score"
)

// scoreRecord is the record of a score, with its directory. Its file is score.json alone, because that is passed around
// as a part and as a baseline. A planned run is listed there as missing, with the directory of its attempt once that
// begins, until it has a result.
type scoreRecord struct {
	*score.Score
	Path   string
	System record.System
}

// runKey identifies a run within a score.
type runKey struct {
	profile, bug string
	seed         uint64
}

func keyOfRun(r score.Run) runKey         { return runKey{r.Profile, r.Bug, r.Seed} }
func keyOfPlanned(p score.Planned) runKey { return runKey{p.Profile, p.Bug, p.Seed} }

// brokenRun returns a planned run without a verdict.
func brokenRun(p score.Planned) score.Run {
	return score.Run{
		Profile: p.Profile, Bug: p.Bug, HeldOut: p.HeldOut, Seed: p.Seed, Command: p.Command, Status: score.Broken,
	}
}

// retry says who has repeated a run.
type retry int

const (
	// byUser means that the cause of an error may have been fixed.
	byUser retry = iota
	// byScheduler means that an error has not been seen yet.
	byScheduler
)

// replaces decides which attempt of a run counts. The first result stands, because choosing the better or the worse one
// would bias the detection rate. Only a false alarm replaces it.
func (by retry) replaces(earlier, later score.Status) bool {
	if later == score.Alarm {
		return earlier != score.Alarm
	}
	return earlier == score.Broken && by == byUser
}

// count adds the result of an attempt.
func (s scoreRecord) count(run score.Run, by retry) {
	key := keyOfRun(run)
	switch i := slices.IndexFunc(s.Runs, func(r score.Run) bool { return keyOfRun(r) == key }); {
	case i < 0:
		s.Runs = append(s.Runs, run)
	case by.replaces(s.Runs[i].Status, run.Status):
		s.Runs[i] = run
	}
	s.Missing = slices.DeleteFunc(s.Missing, func(p score.Planned) bool { return keyOfPlanned(p) == key })
	s.addProfile(run.Profile)
}

func (s scoreRecord) addProfile(profile string) {
	if !slices.Contains(s.Profiles, profile) {
		s.Profiles = append(s.Profiles, profile)
	}
}

// Plan lists as missing those of the runs that have no verdict. They replace earlier entries of the same runs.
func (s scoreRecord) Plan(runs ...score.Planned) {
	done := map[runKey]bool{}
	for _, r := range s.Runs {
		done[keyOfRun(r)] = r.Status != score.Broken
	}
	places := map[runKey]int{}
	for i, p := range s.Missing {
		places[keyOfPlanned(p)] = i
	}

	for _, p := range runs {
		s.addProfile(p.Profile)
		key := keyOfPlanned(p)
		switch i, listed := places[key]; {
		case done[key]:
		case listed:
			s.Missing[i] = p
		default:
			places[key] = len(s.Missing)
			s.Missing = append(s.Missing, p)
		}
	}
}

// Identify adds facts to what the score has tested, unless they contradict it. A fact that only one side has belongs to
// a profile that the other lacks.
func (s scoreRecord) Identify(tested record.Identity) error {
	all := record.Identity{}
	maps.Copy(all, s.Tested)
	for _, key := range slices.Sorted(maps.Keys(tested)) {
		if own, known := all[key]; known && own != tested[key] {
			return fmt.Errorf("the scores test different things: %q is %q in one and %q in the other", key, own, tested[key])
		}
		all[key] = tested[key]
	}
	s.Tested = all
	return nil
}

// conflict says why the runs of another score cannot be counted together with these.
func (s scoreRecord) conflict(other score.Score) error {
	bothNamed := s.Target != "" && other.Target != "" // the field is optional
	switch {
	case bothNamed && other.Target != s.Target:
		return fmt.Errorf("it is a score of %s, not of %s", other.Target, s.Target)
	case other.Limit != s.Limit:
		return fmt.Errorf("it is a score with --time-limit %s, not %s", other.Limit, s.Limit)
	case other.Build["revision"] != s.Build["revision"]:
		return fmt.Errorf("it is from another revision of sunder, %.12q", other.Build["revision"])
	}
	return nil
}

// Join adds the runs of another score, those that it lacks, and its damage. The run directories stay where they are.
func (s scoreRecord) Join(part scoreRecord, by retry) error {
	here, hereErr := filepath.Abs(s.Path)
	there, thereErr := filepath.Abs(part.Path)
	way, err := filepath.Rel(here, there)
	if err := errors.Join(hereErr, thereErr, err); err != nil {
		return err
	}

	if part.Described() {
		if err := s.conflict(*part.Score); err != nil {
			return err
		}
		if err := s.Identify(part.Tested); err != nil {
			return err
		}
		delete(s.Damaged, filepath.Join(there, score.File)) // it was repaired since an earlier merge
	}
	for path, why := range part.Damaged {
		if !filepath.IsAbs(path) {
			path = filepath.Join(there, path)
		}
		s.damage(path, why)
	}

	for _, profile := range part.Profiles {
		s.addProfile(profile)
	}
	for _, r := range part.Runs {
		if r.Dir != "" && exists(filepath.Join(there, r.Dir)) {
			r.Dir = filepath.Join(way, r.Dir)
		}
		s.count(r, by)
	}
	for _, b := range part.OtherBugs {
		b.Dir = filepath.Join(way, b.Dir)
		s.AddOtherBug(b)
	}

	// Whatever the order of the parts, a run is over budget if one attempt of its shard has ended in that way.
	missing := slices.Concat(s.Missing, part.Missing)
	for i := range missing {
		missing[i].Dir = ""
	}
	s.Plan(missing...)
	s.Plan(slices.DeleteFunc(missing, func(p score.Planned) bool { return !p.OverBudget })...)
	return nil
}

// Require turns the runs of a plan that have no result into errors, and returns their number. It is an error if the
// score has a run outside the plan, other than a false alarm.
func (s scoreRecord) Require(plan []score.Planned) (missing int, err error) {
	planned := map[runKey]bool{}
	for _, p := range plan {
		planned[keyOfPlanned(p)] = true
	}
	for _, r := range s.Runs {
		if !planned[keyOfRun(r)] && r.Status != score.Alarm {
			return 0, fmt.Errorf("there is a run that these flags do not plan (%s)", r.Command)
		}
	}

	had := len(s.Runs)
	for _, p := range plan {
		r := brokenRun(p)
		r.Why = "no attempt finished this run"
		s.count(r, byScheduler)
	}
	return len(s.Runs) - had, nil
}

func (s scoreRecord) damage(path, why string) {
	if s.Damaged == nil {
		s.Damaged = map[string]string{}
	}
	s.Damaged[path] = why
}
