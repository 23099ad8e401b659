// Package deploytest runs what is in deployments: the Compose demo, the Debian
// package and the pods of the StatefulSet, and the proxies of docs/proxy.md
// (`make e2e PKG=./scripts/deploytest`).
//
// The demo needs a Docker engine. The other tests need root on Linux; they run
// in namespaces of their own and change nothing on the machine. A test that
// lacks something says so and is skipped.
package deploytest
