# Tests each pull request that changes etcd's configuration or version
# (docs/etcd-consul/configuration.md#test-a-pull-request). Copy it to .github/workflows, in a repository that has
# etcd-change.yaml, and sunder's source in tools/sunder. etcd-version stands for the file that pins your version.
name: sunder
on:
  pull_request:
    paths: [etcd.yaml, etcd-version, etcd-change.yaml]
permissions:
  contents: read
jobs:
  change:
    runs-on: ubuntu-24.04
    timeout-minutes: 30 # the suite, and the builds of sunder and two servers
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Check that every test case ends at the pinned version
        run: |
          pinned=$(cat etcd-version) # such as v3.7.5
          tested=$(sed -nE 's/^ *target: .*[@,](v[^ ,]+).*/\1/p' etcd-change.yaml | sort -u)
          if [ "$tested" != "$pinned" ]; then
            echo "::error file=etcd-change.yaml::Name the version from etcd-version in each target."
            exit 1
          fi
      - uses: ./tools/sunder/.github/actions/suite
        with:
          suite: etcd-change.yaml
