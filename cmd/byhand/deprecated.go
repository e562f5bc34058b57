package byhand

// Help describes the commands of [Desk.Do] in the words of earlier releases.
//
// Deprecated: Use [Commands].
const Help = `  kill leader            inject a fault: a nemesis, and the nodes that it hits: leader, one, minority,
  kill n1,n2             majority, all, or names
  isolate n1 for 3s      a shape is enough: this is partition:isolate; "for 3s" heals it after that time
                         ('sunder list nemeses' shows all nemeses, with their shapes and aims)
  cut n1 n2              cut the link between two nodes; cut n1>n2 cuts one direction
  heal                   heal all faults; heal 3 5 heals those with these numbers
  status                 show the nodes, the leader, the faults with their numbers, and counts of calls
  wait 3s                wait before the next command
  down                   heal all faults, check the history, write the report, and stop the cluster
  help                   show this text
`
