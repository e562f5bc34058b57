// Package coordination checks that leaderships, locks and leases have one holder at a time. [Checkers] lists the
// checkers.
//
// Users select these checkers by name in package checkers, and need this package only to decode attachments, such as
// [Tenures].
package coordination
