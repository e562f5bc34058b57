version: 1
about: The leadership moves now and then, while clients keep their sessions alive.
finding: lease/broken-lease/early-expiry
target: consul@v1.21.0+bugs
workload: lease
nemesis: move-leader=10ms/3s
flags: {bug: consul-session-timers-survive, nodes: 3, rate: 1000, speed: 5, time-limit: 40s}
