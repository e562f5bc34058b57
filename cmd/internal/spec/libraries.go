package spec

import (
	"runtime"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/programs"
)

// Libraries returns the server's releases of its Raft libraries, and of those that its known bugs or the accepted
// findings name; see [history.Test].Libraries. Call it once the fleet has built the server.
func (s *Spec) Libraries(p *Plan, accepted []history.KnownBug) map[string]string {
	all := s.librariesOf(p)
	if all == nil {
		return nil
	}
	named := map[string]string{}
	for module, version := range all {
		if strings.Contains(module, "/raft") {
			named[module] = version
		}
	}
	for _, b := range slices.Concat(p.Config.Target.KnownBugs, accepted) {
		if b.Library != "" {
			named[b.Library] = all[b.Library]
		}
	}
	return named
}

// librariesOf asks the source or the program of a server for its libraries. It returns nil if neither is on this
// machine, or if the run has several versions.
func (s *Spec) librariesOf(p *Plan) map[string]string {
	entry := p.Config.Target
	if entry.Recipe == nil || len(p.Config.OtherVersions) > 0 || p.Mode != nil || s.supplied() == "--image" {
		return nil
	}
	if p.Source != nil {
		all, _ := p.Source.Recipe.Checkout.Libraries() // the build has reported the error
		return all
	}

	program := s.option("program")
	if program == "" {
		program, _, _ = programs.Cached(entry.Source(p.Config.Version), runtime.GOARCH) // likewise
	}
	all, _ := programs.Libraries(program) // the server may come from an image
	return all
}
