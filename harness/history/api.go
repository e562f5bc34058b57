package history

// API describes a target in its own terms, for a reader who does not know sunder.
type API struct {
	// Promises has what the server guarantees for these requests, by the name of the checker that tests it.
	Promises map[string]string `json:"promises,omitempty"`
	// Calls has the requests by workload and operation, as in "register/read".
	Calls map[string]Exchange `json:"calls,omitempty"`
}

// An Exchange is a request and its answer. In both, "{key}" and "{value}" stand for those of the invocation, "{old}"
// for what a compare-and-set expects, and "{result}", "{version}" and "{revision}" for those of the completion. "{ttl}"
// stands for the TTL of a lease.
type Exchange struct {
	Request string `json:"request"`          // what the client sends
	Answer  string `json:"answer"`           // the answer if the call succeeds
	Absent  string `json:"absent,omitempty"` // the answer instead, if a read finds no key
}

// A Launch says how a member was first started. Words that may have a secret are replaced by "[secret]".
type Launch struct {
	Node    string   `json:"node"`            // the member's name
	Command []string `json:"command"`         // its program and arguments
	Env     []string `json:"env,omitempty"`   // the variables that the target sets
	Files   []string `json:"files,omitempty"` // the names of the files that sunder writes into its data directory
}
