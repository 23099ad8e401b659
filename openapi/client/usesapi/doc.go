// Package usesapi has a generated call for each route of services, locks, elections, barriers, queues
// and topics. Each call is one request; package recipe also renews leases and repeats requests.
// Pass a client.Client to [WithHTTPClient] for its credentials and fail-over.
//
// Releases add operations, parameters and fields without breaking a program: no interface lists
// the calls, every call takes a struct of parameters, which may be nil, and all structs have
// names, need keyed literals and are not comparable.
package usesapi

//go:generate go run github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.8.2 -config oapi-codegen.yaml ../../openapi.yaml
//go:generate go run ../../../scripts/gen/growable usesapi.gen.go
