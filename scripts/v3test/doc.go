// Package v3test runs real clients of etcd's v3 API against witan processes: Kubernetes' storage layer with its own
// tests, and etcd's Go client with its recipes. It is a module of its own, so that witan depends on none of them.
package v3test
