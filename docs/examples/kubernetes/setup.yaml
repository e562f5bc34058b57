# The namespace, the shared volume and the suite. Every execution needs a new volume, because a merge counts all
# attempts that it finds there. Nodes keep their data on it, so a slow volume slows their writes.
# The volume follows the Jobs' fsGroup only if its CSI driver has fsGroupPolicy: File. Otherwise, as with plain NFS, make
# user 65532 the owner of its root.
apiVersion: v1
kind: Namespace
metadata:
  name: sunder
  labels:
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: results
  namespace: sunder
spec:
  accessModes: [ReadWriteMany] # add a storageClassName if the default class does not support this
  resources:
    requests:
      storage: 20Gi
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: suite
  namespace: sunder
data:
  example.yaml: |
    about: the built-in Raft under partitions and crashes
    defaults: run
    flags: {time-limit: 60s}
    runs:
      - fleet: local
        nemesis: [partition, "kill,pause"]
        seed: [1, 2, 3, 4]
