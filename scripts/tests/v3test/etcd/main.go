// Command etcd is etcd's own server at the version that go.mod names. It is the reference that the conformance
// checks and the benchmark compare witan with; the Makefile builds it for each.
package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() { etcdmain.Main(os.Args) }
