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
  # A new operation would be a new method of ClientInterface, so the keys of v3 have the package v3keys.
  exclude-tags: [documentation, services, locks, elections, barriers, queues, topics, flat keys, v3]
  # The answer of getDocument would make every user of the client import a YAML parser. The others would be new methods.
  exclude-operation-ids: [getDocument, getCluster, headCluster, getUnified, headUnified, unify, separate,
    getLiveCheck, headLiveCheck, getReadyCheck, headReadyCheck, getUsage, headUsage, getV3Usage, headV3Usage, getTraffic, headTraffic,
    getSettings, headSettings, getChanges, headChanges, forget, undo, undoWhole, getV3Changes, headV3Changes, undoV3,
    putSettings, getAllChanges, headAllChanges]
  overlay:
    path: overlay.yaml
  # oapi-codegen drops unused schemas, but not those of a transaction, which refer to each other.
  exclude-schemas: [V3Compare, V3DeleteRangeRequest, V3DeleteRangeResponse, V3KeyValue, V3PutRequest, V3PutResponse, V3RangeRequest, V3RangeResponse,
    V3RequestOp, V3ResponseHeader, V3ResponseOp, V3TxnRequest, V3TxnResponse]
