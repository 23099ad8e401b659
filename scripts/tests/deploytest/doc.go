// Package deploytest runs what is in deployments: the Compose demo, the Debian
// package and the pods of the StatefulSet, the commands of the operators' pages,
// the proxies of docs/proxy.md and the resolvers of docs/dns.md.
// The pages and proxies belong to `make e2e`, and the tests named TestLong to `make deploytest`.
//
// The demo needs a Docker engine. The other tests need root on Linux; they run
// in namespaces of their own and change nothing on the machine. A test that
// lacks something says so and is skipped. If $CI is set, one that lacks a
// program or the engine fails.
package deploytest
