package serial

import "slices"

// Anomaly is a kind of violation. The definitions are Adya's and Elle's.
type Anomaly string

// The anomalies, roughly from the most severe to the least.
const (
	Garbage           Anomaly = "phantom element"   // a read returned a value that no transaction wrote
	Duplicate         Anomaly = "duplicate element" // a list has an element twice
	Torn              Anomaly = "torn transaction"  // a list has an append, but not after the writer's previous one
	G0                Anomaly = "G0: write cycle"
	G1a               Anomaly = "G1a: aborted read"
	G1b               Anomaly = "G1b: intermediate read"
	IncompatibleOrder Anomaly = "incompatible order" // neither of two reads of a list is a prefix of the other
	FutureRead        Anomaly = "future read"        // a transaction read a value that it wrote only later
	G1c               Anomaly = "G1c: circular information flow"
	Internal          Anomaly = "internal inconsistency" // a read contradicts earlier operations of its transaction
	LostUpdate        Anomaly = "lost update"            // two transactions read the same version and both wrote the key
	GSingle           Anomaly = "G-single: read skew"    // a cycle with exactly one rw edge
	GNonadjacent      Anomaly = "G-nonadjacent"          // a cycle with several rw edges, no two of them adjacent
	NoVersionOrder    Anomaly = "no version order"       // every possible order of the writes creates a forbidden cycle
	G2                Anomaly = "G2: write skew"         // a cycle with two adjacent rw edges
	Session           Anomaly = "session order"          // a cycle that needs the order of a client's transactions
	RealTime          Anomaly = "real-time order"        // a cycle that needs real time
)

// Holds names the strongest model that the anomaly alone does not rule out. This does not mean that a history satisfies
// that model; [Finding.Violates] lists the models that were disproved.
func (a Anomaly) Holds() string {
	switch a {
	case G1a, G1b, G1c, IncompatibleOrder, FutureRead:
		return "read uncommitted"
	case Internal, LostUpdate, GSingle, GNonadjacent, NoVersionOrder:
		return "read committed"
	case G2:
		return "snapshot isolation"
	case Session:
		return "serializability"
	case RealTime:
		return "serializability in the order of each client"
	}
	return "none"
}

// Finding is an anomaly and its evidence.
type Finding struct {
	Anomaly Anomaly
	// Why describes the violation in one sentence.
	Why string
	// Txns are the transactions involved, as indices into [Transactions.All]. Those of a cycle are in its order.
	Txns []int
	// Edges say why each transaction of a cycle precedes the next, and the last precedes the first.
	Edges []Edge
	// Name is the anomaly's full name. For [Session] and [RealTime] it includes the kind of the cycle, as in
	// "G-single-realtime".
	Name string
	// Violates are the models that the finding rules out, each after those that it implies.
	Violates []Model
	// Witnesses are transactions outside Txns that establish the order of two versions.
	Witnesses []int
	// Culprit is the transaction among Txns and Witnesses whose read contradicts the times of the writes, or -1.
	Culprit int
}

func (f *Finding) addWitness(n int32) {
	if !slices.Contains(f.Txns, int(n)) && !slices.Contains(f.Witnesses, int(n)) {
		f.Witnesses = append(f.Witnesses, int(n))
	}
}

// Edge says that a transaction precedes another one, and why.
type Edge struct {
	Kind string // "ww", "wr", "rw", "process", "realtime"
	Why  string
	// Key and Value identify the write behind a ww, wr or rw edge.
	Key, Value string
}

// newFinding returns a finding that violates all models that imply l.
func newFinding(a Anomaly, l level, why string, txns ...int32) *Finding {
	f := &Finding{Anomaly: a, Name: string(a), Why: why, Violates: l.models(), Culprit: none}
	for i, n := range txns {
		if i == 0 || n != txns[i-1] {
			f.Txns = append(f.Txns, int(n))
		}
	}
	return f
}
