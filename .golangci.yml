version: "2"

run:
  timeout: 30m
  build-tags: [e2e]

formatters:
  enable: [gofmt, gci] # not goimports, which starts the go command for each file
  settings:
    gci:
      sections: [standard, default, prefix(github.com/witan-kv/witan)]

linters:
  default: none
  enable:
    # bugs
    - bodyclose
    - errcheck
    - errorlint
    - fatcontext
    - gosec
    - govet
    - ineffassign
    - staticcheck
    - unused
    - wastedassign
    - zerologlint
    # style
    - copyloopvar
    - errname
    - funlen
    - gochecknoinits
    - intrange
    - misspell
    - nolintlint
    - revive
    - unconvert
    - unparam
    - usestdlibvars
    - usetesting
    - whitespace

  settings:
    errcheck:
      # A failure to write a message cannot be reported anywhere.
      exclude-functions: [fmt.Fprint, fmt.Fprintf, fmt.Fprintln]
    funlen:
      lines: 80
      statements: -1
      ignore-comments: true
    gosec:
      excludes:
        - G104 # unchecked errors: errcheck reports them, with the exceptions above
        - G115 # flags every conversion between integer types, such as those of lengths, hashes and varints; the decoders are fuzzed
        - G304 # file names in variables: they come from flags and the data directory, never from a request
        - G703 # the same, found by following the command line
        - G704 # addresses in variables: operators choose them (flags, peer URLs), clients without the role root do not
        - G705 # request data in answers: these are JSON, or raw values with nosniff and a sandbox policy, never HTML
    misspell:
      ignore-rules: [witn] # first bytes of a snapshot
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      # Its rules that need types check each package once more. staticcheck has them as SA1029, ST1011 and ST1023.
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: exported
        - name: import-shadowing
          disabled: true
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: unreachable-code
        - name: var-naming

    staticcheck:
      # Style checks that golangci-lint also disables by default.
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF1008]

  exclusions:
    presets: [std-error-handling]
    rules:
      # Table-driven and scenario tests may be long.
      - path: _test\.go
        linters: [bodyclose, funlen, unparam]
      # gosec checks only shipped code. Tests and tools may run any program and open any file.
      - path: (_test\.go|_torture\.go|^scripts/|test/|^internal/testutil/)
        linters: [gosec]
      # A nolint comment may duplicate an exclusion in this file.
      - {linters: [nolintlint], text: unused for linter "gosec"}
      # Member and cluster ids are SHA-1 because etcd's are. They are not used for security.
      - {linters: [gosec], path: ^cluster/internal/membership/member\.go, text: "G(401|505)"}
      # Deduplication nonces and the order in which members are tried need no secure randomness.
      - {linters: [gosec], path: ^(cluster/internal/(membership/(auth|learner|manager)|startup/startup)|httpapi/gateway/(gateway|endpoints))\.go, text: G404}
      # Strings over bytes that do not change while they are in use, which saves a copy on every read or write.
      - {linters: [gosec], path: ^(store/internal/mvcc/(diskget|nodecache|view|write)|cluster/internal/v2groups/codec|httpapi/httpserver/params)\.go, text: G103}
      # age prefers post-quantum keys, which witan accepts too. Users' SSH keys and X25519 keys must keep working.
      - {linters: [staticcheck], text: "SA1019: filippo.io/age.* not post-quantum"}
      # The keys of the discovery service are a constant and a member's id.
      - {linters: [gosec], path: ^cluster/discovery/service\.go, text: G125}
      # The data that is decompressed here is embedded in the program.
      - {linters: [gosec], path: ^httpapi/internal/api/apidocs/, text: G110}
      # This code reads responses from raw connections, and must inspect unfinished bodies too.
      - path: (scripts/conformance|httpapi/internal/apitest)/
        linters: [bodyclose]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
