package history

import (
	"slices"
	"strings"
)

// This file says when two signatures match. A signature names a kind of violation as "checker/anomaly", which
// a variant may follow. Earlier releases named a crash by each of its lines, so a violation can also have former
// signatures.
//
// There are three questions, and each errs on the safe side:
//
//   - Has a person accepted this violation? A match lets a run pass, so its signature must be [SignatureListed], or
//     else all its former ones; see [Signatures.FormerlyListed].
//   - Is this the violation that a test looks for? A match makes the test fail, so one former signature is enough for
//     [Signatures.Has], and a test of absence also counts what [IsVariant].
//   - May two violations be one bug? [RelatedSignatures] only guesses. It groups findings and counts the hits
//     of a reproducer, and never accepts anything.

// anyRace is the signature of a data race whose functions are unknown. Those of other races are its variants.
const anyRace = "log/panic/warning-data-race"

// SignatureListed reports whether a list has a signature. The signature of an unknown data race stands for all races.
func SignatureListed(list []string, signature string) bool {
	return slices.Contains(list, signature) || IsVariant(signature, anyRace) && slices.Contains(list, anyRace)
}

// RetiredSignature reports whether a former signature is no longer given to any violation. The one exception still
// names the other violations that it covered.
func RetiredSignature(former string) bool { return former != "watch/broken-watch/events-go-back" }

// IsVariant reports whether a signature is a narrower form of another.
func IsVariant(signature, of string) bool { return strings.HasPrefix(signature, of+"/") }

// Signatures are the signatures of one violation.
type Signatures struct {
	Current string
	Former  []string
}

// Has reports whether a signature is that of the violation, or was in an earlier release.
func (n Signatures) Has(signature string) bool {
	return n.Current == signature || slices.Contains(n.Former, signature)
}

// FormerlyListed reports whether the violation has former signatures, and listed holds for all of them. Only then
// does a file for an earlier release accept it, because some lines are common to many crashes.
func (n Signatures) FormerlyListed(listed func(signature string) bool) bool {
	return len(n.Former) > 0 && !slices.ContainsFunc(n.Former, func(former string) bool { return !listed(former) })
}

// signatureGroup returns what related signatures share. One bug can give a checker several anomalies, so that is the
// checker. But crashes in different places are different bugs, so each is a group of its own.
func signatureGroup(signature string) string {
	if crashKind(signature) != "" {
		return signature
	}
	checker, _, _ := strings.Cut(signature, "/")
	return checker
}

// crashKind returns the anomaly of a signature that names the place of a crash, or else "".
func crashKind(signature string) string {
	_, rest, _ := strings.Cut(signature, "/")
	if anomaly, _, _ := strings.Cut(rest, "/"); anomaly == "panic" || anomaly == "no-restart" {
		return anomaly
	}
	return ""
}

// DifferentCrashes reports whether two signatures are crashes in different places. A panic and a failure to restart may
// be one crash, although they are named differently.
func DifferentCrashes(a, b string) bool {
	return crashKind(a) != "" && crashKind(a) == crashKind(b) && a != b
}

// RelatedSignatures reports whether a violation may have the same cause as a finding, which may leave out the place of
// a crash.
func RelatedSignatures(finding, signature string) bool {
	return signatureGroup(finding) == signatureGroup(signature) || IsVariant(signature, finding)
}
