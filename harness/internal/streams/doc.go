// Package streams decides when faults start and end. Each stream has one of five drivers, in the file of that name:
//
//	periodic     pauses, injects, holds and heals in turn
//	series       removes the leader again and again, to measure failover
//	directed     asks a fault.Director
//	scheduled    injects one fault of a fault.Schedule
//	interactive  obeys a person or a program
//
// All share one implementation of injecting and healing, and one [Ledger] of active faults.
package streams
