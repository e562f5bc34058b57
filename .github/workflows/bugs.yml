# Weekly: fails if sunder no longer finds one of the planted bugs.
name: bugs
on:
  schedule:
    - cron: "43 3 * * 0"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  bugs:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: make build
      - run: bin/sunder suite bugs -o bugs
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: always()
        with:
          name: bugs
          path: |
            bugs/
            !bugs/*/data
            !bugs/latest
          retention-days: 14
