// Package kubernetes runs the tests that k8s.io/apiserver/pkg/storage/testing exports, on Kubernetes' etcd3 store and
// on its watch cache, each with a witan process of its own behind it.
package kubernetes
