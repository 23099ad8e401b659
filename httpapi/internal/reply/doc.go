// Package reply writes the responses that all routes share: JSON documents, and errors in the
// shape of each API.
//
// [Reject] is the one place that turns a rejection into a status and an error code. The package knows
// neither the store nor the cluster, so members and gateways respond alike.
package reply
