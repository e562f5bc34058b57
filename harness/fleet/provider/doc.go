// Package provider defines how the command line offers and opens a fleet. A Go test needs none of it, and passes a
// [node.Fleet] directly.
//
// An [Entry] in the catalogue declares the fleet's capabilities and flags. The command line chooses the first fleet
// that has what a test needs, checks its [Options], and opens it with a [Config].
//
// # Optional interfaces
//
//	of Options        enables
//	DefaultsProvider  defaults of other flags that follow from the fleet's file
//	Preparer          building servers before the time limit of a run in a suite or a score begins
//	Sandboxed         running the whole controller inside a sandbox, such as a user namespace
//	SandboxJoiner     showing users how their own programs can reach the nodes in there
package provider
