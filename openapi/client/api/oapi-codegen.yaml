package: api
output: api.gen.go
generate:
  models: true
  client: true
compatibility:
  # Otherwise a new enum can rename the constants of an old one.
  always-prefix-enum-values: true
output-options:
  name-normalizer: ToCamelCaseWithInitialisms
  exclude-tags: [documentation, v3]
  # Its answer would make every user of the client import a YAML parser.
  exclude-operation-ids: [getDocument]
  overlay:
    path: overlay.yaml
