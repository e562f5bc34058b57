faults:
  - at 5s isolate leader for 3s
  - at 10s kill n1,n3 for 500ms
  - when leader-elected kill leader for 500ms
  - when fault:kill/100ms loss:half minority for 2s
  - at: 20s
    for: 2s
    fault:
      family: mine
      deeds:
        - {deed: pause, nodes: [n2]}
        - {deed: cut, links: [{from: n1, to: n3}]}
        - {deed: delay, links: [{from: n3, to: n1}], with: {by: 50ms}}
