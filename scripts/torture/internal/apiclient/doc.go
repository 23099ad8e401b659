// Package apiclient is a client of etcd's v2 and v3 APIs that reports exactly what an answer proves.
//
// It retries nothing and keeps one connection. It distinguishes a write that certainly had no
// effect from one whose outcome is unknown.
package apiclient
