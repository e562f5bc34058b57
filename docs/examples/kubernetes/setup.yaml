# The namespace and the shared volume. Nodes keep their data on the volume, so a slow one slows their writes.
# The volume follows the pods' fsGroup only if its CSI driver has fsGroupPolicy: File. Otherwise, as with plain NFS, make
# user 65532 the owner of its root.
apiVersion: v1
kind: Namespace
metadata:
  name: sunder
  labels:
    pod-security.kubernetes.io/enforce: privileged # the other levels forbid the profile Unconfined of cronjob.yaml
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
