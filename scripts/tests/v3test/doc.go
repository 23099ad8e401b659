// Package v3test is the root of a module that runs real clients of etcd's v3 API against witan processes. It is a
// module of its own, so that witan depends on none of them.
//
//	kubernetes    Kubernetes' storage layer, with the tests that it exports
//	controlplane  API servers through a kill, restarts and an export into etcd; make kube-apiserver runs the real one
//	apiserver     that server (make bin/test/apiserver)
//	goclient      etcd's Go client with its recipes
//	etcd          etcd's server, as the reference (make bin/etcd-3.7)
//	etcdutl       etcd's tool for snapshots (make bin/test/etcdutl-3.7)
//
// make v3test and make kubernetes run the tests. With ARGS=-etcd=$PWD/bin/etcd-3.7 they run against etcd instead, which checks the tests themselves.
package v3test
