# Runs a suite in containers every night, and remembers its findings (docs/etcd-consul/nightly.md#run-it-in-ci).
# Copy it to .github/workflows, in a repository that has nightly.yaml, findings.yaml, and sunder's source in
# tools/sunder. To settle a finding, append one of the lines from its issue to findings.yaml.
name: sunder
on:
  schedule: [{cron: "17 2 * * *"}]
  workflow_dispatch:
permissions:
  actions: read # to find the memory if the cache fails
  contents: read
  issues: write
concurrency:
  group: sunder-nightly # of two nights at once, the cache would remember only one
jobs:
  sunder:
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./tools/sunder/.github/actions/suite
        with:
          suite: nightly.yaml
          # The repository stores each night's memory for 30 days, so this limit costs up to 300 MiB.
          flags: --fleet docker --time-budget 60m --memory-limit 10 --seed ${{ github.run_number }}00
          memory: true
          issues: true # if you remove this, remove its permission too
