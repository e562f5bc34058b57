version: 1
about: The leadership moves to servers that apply their logs late.
finding: tree/wrong-answer
target: consul@v1.21.0+bugs
workload: tree
nemesis: move-leader=10ms/700ms+failpoint:stall:raft.Raft.runFSM~case.r.fsmMutateCh:500ms@one=10ms/100ms
flags: {bug: consul-idle-write-answered-early, clients: 120, min-rate: 1, nodes: 3, rate: 800, time-limit: 20s}
