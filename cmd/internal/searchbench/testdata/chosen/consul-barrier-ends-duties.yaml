version: 1
about: The first barrier of a leader fails. Without the bug, it tries again after 12 s at this speed.
finding: recovery/no-recovery/member-hangs
target: consul@v1.21.0+bugs
workload: register
flags: {bug: consul-barrier-ends-duties, nodes: 3, rate: 200, recover-timeout: 20s, speed: 5, target-flag: "hcl=performance{raft_multiplier=5}", time-limit: 8s}
schedule: # it does not repeat, because the next election ends the outage
  faults:
    # Hold n2 before it begins a leader's duties, and make it the leader.
    - at: 1s
      for: 1500ms
      leader: n1
      fault:
        family: freeze
        deeds:
          - deed: freeze
            nodes: [n2]
            with:
              goroutines: 1
              during: take-leadership
              delay: 1s
              caught: {n2: [agent.consul.Server.monitorLeadership~case.raftNotifyCh]}
    - {at: 1300ms, for: 10ms, leader: n1, fault: {family: move-leader, deeds: [{deed: move-leader, nodes: [n1], with: {to: n2}}]}}
    # Just before the hold ends, ask it to hand over to a server that cannot answer.
    - at 2s pause n3 for 2s while n1 leads
    - {at: 2400ms, for: 10ms, leader: n1, fault: {family: move-leader, deeds: [{deed: move-leader, nodes: [n2], with: {to: n3}}]}}
