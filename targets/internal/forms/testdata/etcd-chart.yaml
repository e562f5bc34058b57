---
# Source: etcd/templates/networkpolicy.yaml
---
# Source: etcd/templates/secrets.yaml
apiVersion: v1
kind: Secret
metadata: {name: store-jwt, namespace: "data"}
data:
  key.pem: "aHVzaA=="
---
# Source: etcd/templates/configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata: {name: store-configuration, namespace: "data"}
data:
  etcd.conf.yml: |-
    snapshot-count: 5000
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: store}
---
# Source: etcd/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: store
  namespace: "data"
spec:
  replicas: 3
  template:
    metadata:
      annotations:
    spec:
      affinity:
        podAffinity:
          
      initContainers:
        - name: permissions
          image: registry.example/os-shell:12
          command: [/bin/bash, -ec, chown -R 1001 /data/etcd]
      containers:
        - name: exporter
          image: registry.example/exporter:1
          args: [--port=9000]
        - name: etcd
          image: registry.example/charts/etcd:3.6.4-debian-12-r2
          env:
            - name: MY_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: ETCD_NAME
              value: "$(MY_POD_NAME)"
            - name: ETCD_ON_K8S
              value: "yes"
            - name: ETCD_CONFIG_FILE
              value: "/opt/etcd/conf/etcd.conf.yml"
          envFrom:
          volumeMounts:
            - name: data
              mountPath: /data/etcd
            - name: configuration
              mountPath: /opt/etcd/conf/
      volumes:
        - name: configuration
          configMap:
            name: store-configuration
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: store-snapshot}
spec:
  jobTemplate:
    spec:
      template:
        spec:
          containers:
            - {name: etcd-snapshot, image: registry.example/charts/etcd:3.6.4}
---
apiVersion: batch/v1
kind: Job
metadata: {name: store-before-upgrade}
spec:
  template:
    spec:
      containers:
        - {name: etcd, image: registry.example/charts/etcd:3.6.4, env: [{name: ETCD_ON_K8S, value: "no"}]}
