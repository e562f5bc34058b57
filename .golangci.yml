# Checks beyond gofmt and vet. Each linter catches a kind of bug that would hurt a test harness.
# Purely stylistic linters are left out.
version: "2"
run:
  build-tags: [integration, release, environments]
linters:
  default: none
  enable:
    - errcheck # an ignored error can hide a fault that was never injected
    - errorlint # wrapped errors decide between fail and info
    - govet
    - staticcheck
    - ineffassign
    - unused
    - bodyclose # clients are long-lived, so leaks add up
    - noctx # everything that can block takes a context
    - nilerr
    - unconvert
    - misspell
    - testifylint
    - lll
  settings:
    staticcheck:
      # QF1008 wants embedded field names omitted, but they show where a field comes from.
      checks: ["all", "-QF1008", "-ST1000", "-ST1003", "-ST1020", "-ST1021", "-ST1022"]
    lll:
      line-length: 120
      tab-width: 1
    testifylint:
      disable:
        - require-error # require is used throughout
  exclusions:
    rules:
      # Closing a read-only or discarded resource cannot lose data.
      - linters: [errcheck]
        source: \.(Close|Flush)\(\)|fmt\.Fprint
      # Nodes and drivers outlive the call that starts them. They end with Kill, Close or the controller's exit.
      - path: (harness/fleet/process/process|targets/described/driven)\.go
        linters: [noctx]
        text: os/exec.Command must not be called
      # Each case of a table-driven test stays on one line.
      - path: _test\.go
        linters: [lll]
      # Tests use only their own sockets and processes.
      - path: _test\.go
        linters: [noctx, errcheck, misspell]
formatters:
  enable:
    - gofmt
    - goimports
