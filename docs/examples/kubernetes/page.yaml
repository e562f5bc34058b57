# Serves the morning's page and the reports. It listens only on the pod's loopback address, for kubectl port-forward.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: page
spec:
  selector:
    matchLabels: {app: sunder-page}
  template:
    metadata:
      labels: {app: sunder-page}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: sunder
          image: sunder
          command: [sh, -c, "mkdir -p /results/memory && exec sunder serve /results/memory --port 8080"]
          resources:
            requests: {memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - name: results
          persistentVolumeClaim: {claimName: results}
