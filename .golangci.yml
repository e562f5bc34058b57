# What gofmt and vet do not see. Each linter is here for a kind of mistake that would hurt a
# harness; those about taste are left out.
version: "2"
run:
  build-tags: [integration, nightly]
linters:
  default: none
  enable:
    - errcheck # a swallowed error is a fault that did not happen
    - errorlint # wrapped errors decide between fail and info
    - govet
    - staticcheck
    - ineffassign
    - unused
    - bodyclose # clients live long
    - noctx # everything that can wait takes a context
    - nilerr
    - unconvert
    - misspell
    - testifylint
    - lll
  settings:
    staticcheck:
      # QF1008 asks to leave out the names of embedded fields, which here say whose field it is.
      checks: ["all", "-QF1008", "-ST1000", "-ST1003", "-ST1020", "-ST1021", "-ST1022"]
    lll:
      line-length: 120
      tab-width: 1
    testifylint:
      disable:
        - require-error # require is used throughout
  exclusions:
    rules:
      # Closing what was only read, or what is thrown away, cannot lose anything.
      - linters: [errcheck]
        source: \.(Close|Flush)\(\)|fmt\.Fprint
      # A node outlives the call that starts it, and so does a driver; they end by Kill or Close, or with the controller.
      - path: (harness/fleet/process/process|targets/described/driven)\.go
        linters: [noctx]
        text: os/exec.Command must not be called
      # A case of a table is a line, however long.
      - path: _test\.go
        linters: [lll]
      # Tests speak to sockets and processes of their own.
      - path: _test\.go
        linters: [noctx, errcheck, misspell]
formatters:
  enable:
    - gofmt
    - goimports
