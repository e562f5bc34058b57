# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A new leader is held at a failpoint while a transfer fails, and then refuses consistent reads for a minute.
finding: recovery/no-recovery/member-hangs
target: consul@v1.22.7
workload: register
flags:
  nodes: 3
  rate: 200
  recover-timeout: 5s
  time-limit: 8s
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
rate: {hits: 5, tries: 5, fleet: netns, of: sumd629680a4c}
