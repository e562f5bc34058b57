package score

import (
	"regexp"

	"github.com/sunder-dev/sunder/harness/history"
)

// migrate fills in what the scores of earlier releases lack, and renames their profiles.
func (s *Score) migrate() {
	s.AttemptsUnlisted = s.Tested == nil // scores began to record both at once

	rename := func(profile *string) { *profile = CurrentProfile(*profile) }
	for i := range s.Profiles {
		rename(&s.Profiles[i])
	}
	for i := range s.Runs {
		rename(&s.Runs[i].Profile)
	}
	for i := range s.Missing {
		rename(&s.Missing[i].Profile)
	}
	for i := range s.OtherBugs {
		rename(&s.OtherBugs[i].Profile)
	}
	for i := range s.Former {
		rename(&s.Former[i].Profile)
	}
}

var nemesisFlag = regexp.MustCompile(`--nemesis(=|\s+)(\S+)`)

// CurrentProfile is [history.CurrentNemesis] for a value of --profile, which may have flags of "sunder run".
func CurrentProfile(profile string) string {
	return nemesisFlag.ReplaceAllStringFunc(profile, func(flag string) string {
		parts := nemesisFlag.FindStringSubmatch(flag)
		return "--nemesis" + parts[1] + history.CurrentNemesis(parts[2])
	})
}
