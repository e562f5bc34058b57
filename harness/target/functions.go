package target

// OperationLocator is a target with failpoints that knows which functions of its server make up each of the
// [InternalOperations]. A search then holds a goroutine only inside the operation that it aims at. Without functions,
// it holds one in code that seldom runs, and does not count that as an overlap.
type OperationLocator interface {
	// OperationFunctions returns words by the name of an operation. A goroutine is inside the operation if the name of
	// one of its callers contains a word, such as "mvcc.(*store).compact". Letter case does not matter. A word may also
	// be the whole name of a failpoint that only this operation passes.
	//
	// The name may also be "call:" and an operation of a workload, such as "call:read". Its words, in their exact letter
	// case, name the functions that serve such a call. If those calls hang, a report shows their stacks first.
	OperationFunctions() map[string][]string
}

// InternalOperations returns the names of the operations in which a search can hold a server.
func InternalOperations() []string {
	return []string{
		"load", "apply", "compact", "defragment", "save-snapshot", "take-snapshot", "receive-snapshot",
		"install-snapshot", "send-snapshot", "transfer-leadership", "take-leadership", "election", "change-members",
		"alarm", "expire-leases", "leave", "shut-down", "start",
	}
}
