// Package v3keys has the types and calls that oapi-codegen generates for /v3/keys, the keys of the v3 API
// with plain values (docs/v3.md). For the rest of that API use etcd's own client, go.etcd.io/etcd/client/v3.
package v3keys

//go:generate go run github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.8.2 -config oapi-codegen.yaml ../../openapi.yaml
