// Package reply writes the responses that all routes share: JSON documents, and errors in the
// shape of each API.
//
// [Refuse] is the one place that turns a refusal into a status and an error code. The package knows
// neither the store nor the cluster, so members and gateways answer alike.
package reply
