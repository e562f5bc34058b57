// Package control runs the processes of a cluster and impairs its links. It implements cluster.Cluster and
// fault.Injection, and offers the engine what those do not export.
//
// A [Cluster] delegates to small parts, which do their own locking:
//
//	supervisor    one node's process, and the states that faults hold it in
//	memberList    which nodes are members
//	reconfigurer  replacing members and changing their versions
//	linkTable     the combined impairment of each link
//	linkMonitor   confirming impairments by counters
//	delayGauge    confirming delays by measurement
//
// Faults may overlap. The supervisors and the link table count the faults that affect a node or a link, and undo an
// effect only when the last of them is healed.
package control
