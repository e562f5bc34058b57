// Package trap holds goroutines of the servers under test. It has the fault actions that do so, their settings, and the
// [Chooser] that decides where they act. Package nemesis offers them as families.
//
// # Terms
//
//   - A place is a failpoint or a block of a server's code; see package failpoint.
//   - A trap is a set of places in one process. Each place is armed after a delay of its own.
//   - A catch is the first goroutine that reaches an armed place. A trap has at most one.
//   - A stop keeps the goroutine for a time that the action's settings give, and a hold keeps it until the heal.
//   - A freeze is a hold at a failpoint, and a stall is a hold at a block.
//   - An operation is work of a server that other faults can cause, such as a defragmentation. An attempt is a freeze
//     that waits for a goroutine inside one operation.
//
// # Invariants
//
//  1. A trap ends with its context, so none outlives its fault.
//  2. An action reports an effect only for a catch. Its evidence names the place.
//  3. The places of a trap follow from the action's settings, the [Guide], and what the run has caught and counted so
//     far. The setting "draw" is the only source of randomness.
//  4. An action that has chosen its place records it in the schedule. A replay prefers that place, and the settings'
//     method Repeatable returns the form that accepts no other.
//  5. An action fails if it names a statement or a block that the server lacks. If it went elsewhere, a live bug would
//     look fixed.
//  6. A hold of a single goroutine ends after [LongestHold], even without a heal.
package trap
