# A nightly job on Kubernetes (docs/etcd-consul/nightly.md#kubernetes). Install or update it with: kubectl apply -k .
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: sunder
resources: [setup.yaml, cronjob.yaml, page.yaml]
images:
  - {name: sunder, newName: registry.example.com/sunder, newTag: "1"}
configMapGenerator: # an edit gives the map a new name, so all shards of a night have the same files
  - {name: night, files: [night.sh, nightly.yaml, findings.yaml]}
replacements: # night.sh must know the number of shards, or none of them would merge
  - source: {kind: CronJob, fieldPath: spec.jobTemplate.spec.completions}
    targets:
      - select: {kind: CronJob}
        fieldPaths: ["spec.jobTemplate.spec.template.spec.containers.0.env.[name=SHARDS].value"]
