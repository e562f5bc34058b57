---
# Source: consul/templates/server-config.yaml
apiVersion: v1
kind: ConfigMap
metadata: {name: mesh-server-config}
data:
  server.json: |
    {"server": true, "bootstrap_expect": 3, "bind_addr": "{{ GetPrivateIP }}"}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: mesh-server-extra}
data:
  values.json: |-
    {"raft_trailing_logs": 500}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: mesh-client}
spec:
  template:
    spec:
      containers:
        - name: consul
          image: "registry.example/consul:1.22.0"
          command: ["/bin/sh", "-ec", "exec /usr/local/bin/docker-entrypoint.sh consul agent -retry-join=mesh-server"]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: mesh-injector}
spec:
  template:
    spec:
      containers:
        - name: injector
          image: "registry.example/consul-k8s-control-plane:1.9.0"
          command: ["/bin/sh", "-ec", "exec consul-k8s-control-plane inject -consul-image consul -listen=:8080"]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: mesh-server}
spec:
  replicas: 3
  template:
    spec:
      volumes:
        - {name: config, configMap: {name: mesh-server-config}}
        - {name: staged, configMap: {name: mesh-server-extra}}
        - {name: extra, emptyDir: {}}
        - {name: ca, secret: {secretName: mesh-ca, items: [{key: tls.crt, path: tls.crt}]}}
      containers:
        - name: consul
          image: "registry.example/consul:1.22.0"
          env:
            - {name: ADVERTISE_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: GOSSIP_KEY, valueFrom: {secretKeyRef: {name: mesh-gossip, key: key}}}
          command:
            - "/bin/sh"
            - "-ec"
            - |
              consul version
              cp /consul/staged/values.json /consul/extra/values.json
              [ -n "${ADVERTISE_IP}" ] && sed -Ei "s|OWN_IP|${ADVERTISE_IP?}|g" /consul/extra/values.json

              exec /usr/local/bin/docker-entrypoint.sh consul agent \
                -advertise="${ADVERTISE_IP}" \
                -config-dir=/consul/config \
                -encrypt="${GOSSIP_KEY}" \
                -config-dir=/consul/extra \
                -hcl='leave_on_terminate = true'
          volumeMounts:
            - {name: config, mountPath: /consul/config}
            - {name: staged, mountPath: /consul/staged}
            - {name: extra, mountPath: /consul/extra}
            - {name: ca, mountPath: /consul/tls}
---
apiVersion: v1
kind: Pod
metadata:
  name: mesh-test
  annotations: {"helm.sh/hook": test-success}
spec:
  containers:
    - {name: consul-test, image: "registry.example/consul:1.22.0", command: [sh, -ec, consul members]}
