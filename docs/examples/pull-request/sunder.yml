# Searches each pull request for bugs that its base does not have (docs/etcd-consul/search.md#test-your-change).
# Copy it to .github/workflows, in a repository that has sunder's source in tools/sunder.
name: sunder
on: pull_request
permissions:
  contents: read
concurrency:
  group: sunder-${{ github.ref }}
  cancel-in-progress: true
jobs:
  search:
    runs-on: ubuntu-24.04
    timeout-minutes: 45 # two builds, the search, and the tries of the base
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 2 # HEAD merges the pull request into its base, which is HEAD^1
          persist-credentials: false
      - uses: ./tools/sunder/.github/actions/suite
        with:
          search: etcd # for a program of your own, name its target file, and remove --source
          flags: --source . --base HEAD^1 --time-budget 10m
