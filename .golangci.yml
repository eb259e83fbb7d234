# This configuration applies to every Go module of the repository.
version: "2"

linters:
  default: none
  # `make lint` adds errcheck, and ignores its findings in the files of internal/tools/lint/exempt.txt.
  enable:
    - govet
    - ineffassign
    - misspell
    - staticcheck
    - unused
  settings:
    staticcheck:
      # The defaults of the staticcheck command, which leave out naming rules and optional refactorings.
      checks: [all, -QF*, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -ST1023]
  exclusions:
    presets:
      - std-error-handling # errcheck allows Close, Flush, printing, os.Remove and os.Setenv.
    paths:
      - node_modules
    rules:
      # Tests may import their helpers with a dot.
      - path: _test\.go
        text: ST1001
      # These are deprecated because they are not post-quantum. Clients' keys and stored key shares depend on them.
      - path: ^(internal/demo|sdk/go)/e2ee/
        text: SA1019.*X25519
      - path: ^storage/keyring/shares
        text: SA1019.*(Ristretto255|Feldman)
      # Mosquitto is an MQTT broker.
      - linters: [misspell]
        text: mosquitto

formatters:
  enable:
    - gofmt
  settings:
    gofmt:
      simplify: false

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
  uniq-by-line: false # An ignored errcheck finding must not hide another one on its line.
