package checkers

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/serial"
)

// A vocabulary has the words of a checker's signatures.
type vocabulary struct {
	anomalies []string
	variants  []string
	// open says that the variants cannot be listed, because they name a request, an error or a log line.
	open bool
}

// vocabularies has an entry for each built-in checker.
var vocabularies = map[string]vocabulary{
	"linear": {anomalies: []string{
		StaleRead, ConflictingReads, ReadInversion, StaleCompare, LostWrite, StaleOrLost, RevertedValue, RepeatedWrite,
		LostUpdate, DirtyRead, RejectedWrite, PhantomValue, NotLinearizable,
	}},
	"sequential":    {anomalies: []string{NotSequential, LostUpdate, DirtyRead, PhantomValue}},
	"eventual":      {anomalies: []string{LostWrite, NoConvergence, DirtyRead, PhantomValue}},
	"session":       {anomalies: []string{NonMonotonicRead}},
	"set":           {anomalies: []string{LostElement, StaleElement, PhantomElement, FailedElement, DuplicateElement}},
	"cycles":        {anomalies: transactionAnomalies()},
	"kv":            {anomalies: []string{WrongAnswer, StaleRead}, open: true},
	"tree":          {anomalies: []string{WrongAnswer, IndexRegression}, open: true},
	"watch":         {anomalies: []string{BrokenWatch}, open: true},
	"wakeup":        {anomalies: []string{MissedWakeup, StaleRead, WrongAnswer, PhantomValue}, open: true},
	"lease":         {anomalies: []string{BrokenLease, PhantomValue}, open: true},
	"mutex":         {anomalies: []string{DoubleHolder}},
	"fencing":       {anomalies: []string{StaleToken, DuplicateToken, LowerToken}},
	"leader":        {anomalies: []string{DoubleLeader}},
	"leader:single": {anomalies: []string{LeadersAtOnce}},
	"state":         {anomalies: []string{DivergedState}, open: true},
	"monotonic":     {anomalies: []string{ForgottenTerm}},
	"stored":        {anomalies: []string{DivergedLog, DoubleVote, ForgottenTerm, UnsavedVote}},
	"wire": {anomalies: []string{
		DivergedLog, DoubleLeader, DoubleVote, ForgottenEntry, ForgottenTerm, MissingQuorum, OldTermCommit, StaleVote,
		UnsyncedAck,
	}, variants: []string{"election", "commit", "entry", "vote", "skipped-term"}},
	"log":        {anomalies: []string{Panic}, open: true},
	"recovery":   {anomalies: []string{NoRecovery, NoRestart}, open: true},
	"upgrade":    {anomalies: []string{StuckUpgrade}},
	"restore":    {anomalies: []string{LostWrite, DirtyRead, PhantomValue, DivergedState}},
	ofThresholds: {anomalies: []string{ExceededThreshold}, variants: []string{"failover", "downtime"}},
	"progress":   {},
	"stats":      {},
}

func transactionAnomalies() []string {
	names := []string{StaleRead}
	for _, a := range []serial.Anomaly{
		serial.Garbage, serial.Duplicate, serial.Torn, serial.G1a, serial.G1b, serial.IncompatibleOrder,
		serial.FutureRead, serial.Internal, serial.LostUpdate,
	} {
		name, _, _ := strings.Cut(string(a), ":") // without the informal name
		names = append(names, name)
	}
	for _, cycle := range []serial.Anomaly{
		serial.G0, serial.G1c, serial.GSingle, serial.GNonadjacent, serial.G2, serial.NoVersionOrder,
	} {
		name, _, _ := strings.Cut(string(cycle), ":")
		names = append(names, name, name+"-process", name+"-realtime")
	}
	return names
}

// CheckName returns an error unless a violation can have the name as its [Result.Checker].
func (all Registry) CheckName(name string) error {
	if name == ofThresholds {
		return nil
	}
	_, _, err := all.Find(name)
	return err
}

// CheckSignature returns an error if a part of a signature is unknown. Otherwise it reports whether it could verify all
// parts: some variants cannot be listed, nor can the anomalies of a checker that is not built in.
func (all Registry) CheckSignature(signature string) (verified bool, err error) {
	checker, rest, _ := strings.Cut(signature, "/")
	anomaly, variant, hasVariant := strings.Cut(rest, "/")
	if err := all.CheckName(checker); err != nil {
		return false, fmt.Errorf("signature %.200q: %w", signature, err)
	}
	if anomaly == "" || hasVariant && variant == "" {
		return false, fmt.Errorf("%.200q is not a signature; use one that a run printed, such as linear/stale-read",
			signature)
	}
	v, builtIn := vocabularies[checker]
	if !builtIn {
		family, _, _ := strings.Cut(checker, ":")
		v, builtIn = vocabularies[family]
	}
	var anomalies []string
	for _, name := range v.anomalies {
		anomalies = append(anomalies, slug(name))
	}
	unknown := func(part, name string, known []string) error {
		err := fmt.Errorf("signature %.200q: checker %s has no %s %.100q", signature, checker, part, name)
		if len(known) == 0 {
			return err
		}
		return fmt.Errorf("%w; choose from %s", err, strings.Join(known, ", "))
	}
	switch {
	case !builtIn:
		return false, nil
	case !slices.Contains(anomalies, anomaly):
		return false, unknown("anomaly", anomaly, anomalies)
	case hasVariant && !v.open && !slices.Contains(v.variants, variant):
		return false, unknown("variant", variant, v.variants)
	}
	return !hasVariant || !v.open, nil
}
