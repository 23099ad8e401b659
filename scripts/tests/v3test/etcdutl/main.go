// Command etcdutl has the snapshot commands of etcd's tool of that name, at the version that go.mod names.
// etcd's own main package cannot be imported.
package main

import (
	"os"

	"github.com/spf13/cobra"
	"go.etcd.io/etcd/etcdutl/v3/etcdutl"
)

func main() {
	root := &cobra.Command{Use: "etcdutl"}
	root.PersistentFlags().String("write-out", "simple", "the format of snapshot status")
	root.AddCommand(etcdutl.NewSnapshotCommand())
	if root.Execute() != nil { // it has printed the error
		os.Exit(1)
	}
}
