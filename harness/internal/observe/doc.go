// Package observe records in the history what the nodes report, log, send and store. It judges none of it.
//
// The [Observer] polls each node's status, and reads its log for leadership claims and alarms. Polling alone would miss
// short terms. The [Comparer] compares members' states around every heal, because a later snapshot could hide a
// divergence. For the same reason, their disks are read before restarts. At the end, each member leads in turn.
// [Events] passes observations on to the fault streams that wait for them.
package observe
