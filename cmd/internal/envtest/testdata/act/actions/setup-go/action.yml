name: stand-in for actions/setup-go
description: Uses the Go of the machine.
inputs:
  go-version: {description: ignored}
  check-latest: {description: ignored}
  cache: {description: ignored}
runs:
  using: composite
  steps:
    - {shell: bash, run: go version}
