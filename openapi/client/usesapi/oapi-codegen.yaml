package: usesapi
output: usesapi.gen.go
generate:
  models: true
  client: true
compatibility:
  always-prefix-enum-values: true
output-options:
  name-normalizer: ToCamelCaseWithInitialisms
  include-tags: [services, locks, elections, barriers, queues, topics]
  generate-types-for-anonymous-schemas: true # a struct without a name cannot get a field
  skip-response-body-getters: true
  overlay:
    path: overlay.yaml
  # oapi-codegen drops unused schemas, but not those of a transaction, which refer to each other.
  exclude-schemas: [V3Compare, V3DeleteRangeRequest, V3DeleteRangeResponse, V3KeyValue, V3PutRequest, V3PutResponse, V3RangeRequest, V3RangeResponse,
    V3RequestOp, V3ResponseHeader, V3ResponseOp, V3TxnRequest, V3TxnResponse]
