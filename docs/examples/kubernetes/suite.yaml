# Runs a suite in four shards. Each attempt of a shard writes to its own directory.
# For a search, replace the first two arguments by search, --target=etcd and --time-budget=5h. To continue it on the next
# night, keep the merged ledger.json outside /results/suite, and name it with --ledger.
apiVersion: batch/v1
kind: Job
metadata:
  name: suite
  namespace: sunder
spec:
  completionMode: Indexed
  completions: 4 # the same number as in --shard
  parallelism: 4
  backoffLimitPerIndex: 2
  podFailurePolicy:
    rules:
      - action: Ignore # evicted or preempted: retry, and do not count the attempt
        onPodConditions:
          - {type: DisruptionTarget, status: "True"}
      - action: FailIndex # sunder reached a result: do not retry
        onExitCodes: {containerName: sunder, operator: In, values: [1, 2, 254, 255]}
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 200 # an interrupted run has three minutes to check its history
      securityContext:
        runAsNonRoot: true
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: sunder
          image: registry.example.com/sunder:1
          args:
            - suite
            - /suite/example.yaml
            - --shard=$(JOB_COMPLETION_INDEX)+1/4
            - --out=/results/suite/$(POD_NAME)
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          resources:
            requests: {cpu: "2", memory: 2Gi} # no CPU limit: throttled nodes miss their timeouts
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: results, mountPath: /results}
            - {name: suite, mountPath: /suite, readOnly: true}
      volumes:
        - name: results
          persistentVolumeClaim: {claimName: results}
        - name: suite
          configMap: {name: suite}
