// Package raftrules checks the rules of Raft on the members' messages, disks and states. These checkers can find a
// broken rule long before a client sees a wrong answer. [Checkers] lists them.
//
// Users select these checkers by name in package checkers, and need this package only to decode attachments, such as an
// [Exchange].
package raftrules
