package reproducer

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/harness/yamlfile"
)

const (
	// mostLuck is the greatest probability with which the tries that rule out a finding miss it by chance.
	mostLuck = 0.05
	// LeastClean allows for a bug that depends on the machine's state, which a rate does not show.
	LeastClean = 5
	mostClean  = 100_000
	// FreshTries measure a rate. A measurement that may make more ends at enoughHits.
	FreshTries = 5
	enoughHits = 3
)

// A Rate says how often a reproducer has shown its finding, in tries that played no part in choosing it.
type Rate struct {
	Hits  int `yaml:"hits"`  // the tries that showed it
	Tries int `yaml:"tries"` // all tries
	// Fleet is where the nodes of those tries ran.
	Fleet string `yaml:"fleet,omitempty"`
	// Of is a checksum of the finding, the server, the steps and the settings of those tries. A rate counts only while
	// that matches, and only on its fleet.
	Of string `yaml:"of,omitempty"`
	// Server is a fingerprint of the server of those tries, unless sunder supplies it. Clean tries of the same one mean
	// that the reproducer does not work, and not that the bug is fixed.
	Server string `yaml:"server,omitempty"`
	// Avoided names the known bugs that those tries avoided provoking, and that therefore are not needed.
	Avoided []string `yaml:"avoided,omitempty"`
}

func (r Rate) String() string { return fmt.Sprintf("%d of %d tries", r.Hits, r.Tries) }

// WithRate returns the reproducer with a rate that its tries have had.
func (r Reproducer) WithRate(rate Rate) Reproducer {
	rate.Of = r.checksum()
	r.Rate = rate
	return r
}

// IsMeasured reports whether the reproducer has a rate that belongs to it as it stands.
func (r Reproducer) IsMeasured() bool {
	return r.Rate.Tries > 0 && (r.Rate.Of == r.checksum() || r.Rate.Of == r.formerChecksum())
}

// checksum covers what its rate depends on, apart from the fleet. It is the same before and after the file is written,
// and wherever that is read. Of its own server it covers only the name, because a fix may change that server in place.
func (r Reproducer) checksum() string {
	sum := sha256.New()
	fmt.Fprintf(sum, "%q %q\n", r.Finding, r.Needs)

	ignored := slices.Concat(runflag.With(runflag.Checking), hostFlags, []string{"fleet"})
	settings := r.Settings().without(ignored...)
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		parts := settings.sortedParts(name)
		if runflag.Has(name, runflag.Path) {
			parts = strings.Split(settings[name], ",")
			for i, path := range parts {
				parts[i] = filepath.Base(path)
				if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && !runflag.Has(name, runflag.Program) {
					content, _ := yamlfile.Read(path) // its run reports a file that cannot be read
					sum.Write(content)
				}
			}
		}
		fmt.Fprintf(sum, "%q %q\n", name, parts)
	}

	schedule := cmp.Or(r.Schedule, &Schedule{})
	fmt.Fprintln(sum, int64(schedule.Every))
	for _, step := range schedule.Faults {
		var object any // whose keys are then written in order
		_ = json.Unmarshal(step.object, &object)
		fmt.Fprintf(sum, "%q %s\n", strings.Fields(step.sentence), encode(object))
	}
	return fmt.Sprintf("sum%.5x", sum.Sum(nil))
}

// luck returns the chance that some tries are all clean although nothing has changed.
//
// This is Fisher's exact test. If nothing has changed, the hits are equally likely to lie anywhere among the earlier
// and the clean tries. The probability that all lie among the earlier ones is C(tries, hits) / C(tries+clean, hits).
// Unlike the plain rate, that allows for how little a few hits say.
func (r Rate) luck(clean int) float64 {
	p := 1.0
	for n := r.Tries + 1; n <= r.Tries+clean; n++ {
		p *= float64(n-r.Hits) / float64(n)
	}
	return p
}

// rulesOut reports whether some clean tries show that the finding is gone, with at most a given chance of luck.
func (r Rate) rulesOut(clean int, luck float64) bool {
	const rounding = 1 + 1e-9
	return clean >= LeastClean && r.luck(clean) <= luck*rounding
}

// Needed returns how many clean tries rule out the finding. A single hit in 8 tries needs 152, and four need 8.
func (r Rate) Needed() int { return r.needed(mostLuck) }

// NeededInSeries is [Rate.Needed] for a test that begins again after each hit, and is in its kth series of tries.
//
// If each series had the whole of mostLuck, one would pass by luck sooner or later. The kth gets the share 1/(k(k+1)),
// and these shares add up to 1 however many series there are.
func (r Rate) NeededInSeries(k int) int { return r.needed(mostLuck / float64(k) / float64(k+1)) }

func (r Rate) needed(luck float64) int {
	enough := LeastClean // Luck takes a step for each clean try, so the search starts low
	for enough < mostClean && !r.rulesOut(enough, luck) {
		enough *= 2
	}
	return sort.Search(min(enough, mostClean), func(clean int) bool { return r.rulesOut(clean, luck) })
}

// highestRate returns the highest rate at which some tries are all clean with a probability of mostLuck.
func highestRate(clean int) float64 { return 1 - math.Pow(mostLuck, 1/float64(clean)) }

// Measure makes fresh tries of some ways to show one finding, in turn: at least least of them, and up to most while
// they have few hits. It returns their rate, and the last hit.
//
// A try that ctx cuts short counts as a miss. Misses take longer than hits, so leaving it out would raise the rate.
func (t *Tester) Measure(ctx context.Context, ways []Reproducer, least, most int) (rate Rate, hit Try, err error) {
	if ways[0].Starts() != nil {
		rate.Server, _ = t.identify(ctx, ways[0], t.Pin)
	}
	for err == nil && ctx.Err() == nil {
		if rate.Tries >= least && (rate.Tries >= most || rate.Hits >= enoughHits) {
			break
		}

		var try Try
		try, err = t.Try(ctx, ways[rate.Tries%len(ways)])
		rate.Tries++
		rate.Fleet = cmp.Or(try.fleet, rate.Fleet)
		t.say("fresh try %d: %s", rate.Tries, try)
		if try.Hit != "" {
			rate.Hits++
			rate.Avoided = try.avoided
			err = errors.Join(err, t.release(hit))
			hit = try
		}
	}
	return rate, hit, cmp.Or(err, ctx.Err())
}
