// Package checking is the contract between checkers and the code that runs them or reports their results.
//
// # Writing a checker
//
// A [Checker] must:
//
//   - depend only on the history and its [Options], and leave the history unchanged;
//   - return [Unknown] if the context ends, or if it would exceed its time or memory;
//   - return [Invalid] only if no correct system can have produced the history. An indeterminate call may take effect
//     at any time after its invocation, or never.
//
// A [Result] needs only a verdict and a sentence. The rest is optional:
//
//   - A [Finding] describes a violation as data, from which reports explain it. Build one with [NewFinding] or
//     [Timeline.Result]. Without one, [Result.Violations] derives a generic finding.
//   - A [Tally] says how much was checked, so that a check of nothing does not pass. See [NewTally].
//   - [Combine] reports several violations, so that a known bug does not hide a new one. Without it, a tolerated
//     violation makes the verdict unknown.
//   - [Attach] adds data that a report can draw.
//
// An [Entry] makes a checker available in a registry of package checkers.
package checking
