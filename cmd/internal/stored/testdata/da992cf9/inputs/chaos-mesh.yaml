# A running etcd cluster in Kubernetes, partitioned by Chaos Mesh. This has not been run against a real Chaos Mesh.
# Copy this file and chaos-mesh.sh, and replace the ID, the context, the namespace and the names in both. Then:
#   sunder run --target etcd --attach chaos-mesh.yaml --nemesis partition@leader=10s/10s --dry-run
cluster: "0123456789abcdef" # a run with a wrong ID shows the actual one
nodes: # each address leads to one pod, not to a balancing service; host is the pod's name
  n1: {client: "http://etcd-0.staging.example:2379", host: etcd-0}
  n2: {client: "http://etcd-1.staging.example:2379", host: etcd-1}
  n3: {client: "http://etcd-2.staging.example:2379", host: etcd-2}

faults:
  partition:
    do: [./chaos-mesh.sh, staging.example, etcd, do, "{{.Host}}"]
    undo: [./chaos-mesh.sh, staging.example, etcd, undo, "{{.Host}}"]
    check: [./chaos-mesh.sh, staging.example, etcd, check, "{{.Host}}"]

logs: [kubectl, --context=staging.example, --namespace=etcd, logs, --follow, --tail=0, "{{.Host}}"]
