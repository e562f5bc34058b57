# Merges all attempts of the Job "score". Apply it when that Job has ended; its exit code is the verdict.
# The flags that choose the runs must be those of score.yaml; give --baseline only here. The first result of a run
# counts, unless a later attempt has a false alarm. A run that no attempt finished is an error.
apiVersion: batch/v1
kind: Job
metadata:
  name: score-merge
  namespace: sunder
spec:
  backoffLimit: 0
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions:
          - {type: DisruptionTarget, status: "True"}
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: sunder
          image: registry.example.com/sunder:1
          args:
            - score
            - --bugs=tuned
            - --seeds=3
            - --time-limit=30s
            - --attempts=/results/score
            - --out=/results/$(POD_NAME)
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          resources:
            requests: {cpu: 500m, memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - name: results
          persistentVolumeClaim: {claimName: results}
