# An etcd that runs as a StatefulSet, with partitions and crashes that need only kubectl. Copy this file and
# statefulset.sh. Replace the ID and the pods here, and the settings at the top of the script. Then:
#   ./statefulset.sh forward etcd-0 12379 & ./statefulset.sh forward etcd-1 22379 & ./statefulset.sh forward etcd-2 32379 &
#   sunder run --target etcd --attach statefulset.yaml --nemesis partition,kill --time-limit 2m
# The failover time of a partition includes the start of its helper pod, which takes about two seconds.
cluster: "0123456789abcdef" # a run with a wrong ID shows the actual one
nodes: # host is the pod's name
  n1: {client: "http://127.0.0.1:12379", host: etcd-0}
  n2: {client: "http://127.0.0.1:22379", host: etcd-1}
  n3: {client: "http://127.0.0.1:32379", host: etcd-2}

faults:
  partition:
    do: [./statefulset.sh, do, "{{.Host}}", partition]
    undo: [./statefulset.sh, undo, "{{.Host}}", partition]
    check: [./statefulset.sh, check, "{{.Host}}", partition]
  kill:
    do: [./statefulset.sh, do, "{{.Host}}", kill]
    undo: [./statefulset.sh, undo, "{{.Host}}", kill]
    check: [./statefulset.sh, check, "{{.Host}}", kill]

logs: [./statefulset.sh, logs, "{{.Host}}"]
