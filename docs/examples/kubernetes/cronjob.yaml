# Runs night.sh in two shards every night. A Job succeeds only if the merge of its shards has passed.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: nightly
spec:
  schedule: "17 2 * * *"
  concurrencyPolicy: Forbid
  failedJobsHistoryLimit: 7
  jobTemplate:
    spec:
      completionMode: Indexed
      completions: 2 # the number of shards
      parallelism: 2 # no more than the cluster has room for, because the last shard waits for the others
      activeDeadlineSeconds: 43200 # night.sh relies on these 12 hours
      backoffLimit: 4
      podFailurePolicy:
        rules:
          - action: Ignore # evicted or preempted: retry, and do not count the attempt
            onPodConditions:
              - {type: DisruptionTarget, status: "True"}
          - action: FailJob # the merge has reached a result: do not retry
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
            # The fleet netns creates namespaces, which the default profiles forbid.
            seccompProfile: {type: Unconfined}
            appArmorProfile: {type: Unconfined}
          containers:
            - name: sunder
              image: sunder
              command: [sh, /night/night.sh]
              # For a search: [search, --target=etcd@v3.7.5, --time-budget=5h]
              args: [suite, /night/nightly.yaml, --time-budget=5h]
              env:
                - {name: SHARDS, value: "0"} # kustomization.yaml sets it
                - name: JOB_NAME
                  valueFrom: {fieldRef: {fieldPath: "metadata.labels['batch.kubernetes.io/job-name']"}}
                - name: JOB_UID
                  valueFrom: {fieldRef: {fieldPath: "metadata.labels['batch.kubernetes.io/controller-uid']"}}
                - name: POD_NAME
                  valueFrom: {fieldRef: {fieldPath: metadata.name}}
              resources:
                requests: {cpu: "2", memory: 2Gi} # no CPU limit: throttled nodes miss their timeouts
              securityContext:
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: results, mountPath: /results}
                - {name: night, mountPath: /night, readOnly: true}
          volumes:
            - name: results
              persistentVolumeClaim: {claimName: results}
            - name: night
              configMap: {name: night}
