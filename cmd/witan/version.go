package main

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"runtime"

	"github.com/witan-kv/witan/internal/etcdversion"
)

// writeVersion prints the same lines as etcd, because harnesses parse the first one, and then
// witan's own version. claimed is --etcd-version, and calledAs the program's argv[0].
//
// Scripts choose their API by the first line, and no cluster is at hand to ask. Called as etcd, the program
// names what a new cluster serves. Under any other name the line stays as in earlier releases.
func writeVersion(w io.Writer, claimed, calledAs string) {
	byName := etcdversion.V2
	if filepath.Base(calledAs) == "etcd" {
		byName = etcdversion.V3
	}
	fmt.Fprintf(w, "etcd Version: %s\n", cmp.Or(claimed, byName))
	fmt.Fprintf(w, "Git SHA: %s\n", commit)
	fmt.Fprintf(w, "Go Version: %s\n", runtime.Version())
	fmt.Fprintf(w, "Go OS/Arch: %s/%s\n", runtime.GOOS, runtime.GOARCH)
	fmt.Fprintf(w, "Witan Version: %s\n", version)
}
