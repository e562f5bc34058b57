// Package fault defines faults, how they are chosen, and how they are injected. Package nemesis has the built-in ones,
// and offers a new one on the command line as a nemesis.Family.
//
// # What a fault is
//
// A [Fault] is plain data: a list of [Action] values, each with its nodes or links. It is recorded in the history, and
// a [Schedule] can repeat it. An [ActionKind] defines one kind of action. It declares the capabilities that it needs
// and its [Impact], and carries the action out through an [Injection]. It must keep two rules:
//
//  1. Register the undo before acting, so that an action that fails halfway is undone too.
//  2. Return nil only when the effect was observed. An unconfirmed fault does not count as tested.
//
// [Injection.Hold] and [Injection.Impair] keep both, and handle overlapping faults. An action that needs more of a node
// or a target finds an optional interface of package node or target by type assertion. Package nemesis/deedtest is the
// conformance suite for actions.
//
// # When it happens
//
// A test has any number of concurrent fault streams. A [Stream] has one of these:
//
//	Nemesis   chooses the next fault; the stream's timing, or a Trigger, decides when
//	Director  also decides when faults start and end
//
// Both are functions of seeded randomness and a [View], and never call a node. A director that is a [Finisher]
// may go on after the time limit.
package fault
