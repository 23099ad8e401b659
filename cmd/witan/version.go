package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"runtime"

	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/internal/buildinfo"
)

// versionCommand is `witan version`.
func versionCommand() command.Command {
	return command.Command{
		Name:    "version",
		Summary: "print the release and the commit",
		Text:    `The flag --version prints them in etcd's format.`,
		Define: command.NoFlags(func(_ context.Context, call *command.Call) error {
			fmt.Fprintf(call.Stdout, "witan %s (commit %s, %s, %s/%s)\n", version, commit, runtime.Version(), runtime.GOOS, runtime.GOARCH)
			return nil
		}),
	}
}

// writeVersion prints the same lines as etcd, because harnesses parse the first one, and then
// witan's own version. claimed is --etcd-version, and calledAs the program's argv[0].
//
// Scripts choose their API by the first line, and no cluster is at hand to ask. Called as etcd, the program
// names what a new cluster serves. Under any other name the line stays as in earlier releases.
func writeVersion(w io.Writer, claimed, calledAs string) {
	byName := buildinfo.V2
	if filepath.Base(calledAs) == "etcd" {
		byName = buildinfo.V3
	}
	fmt.Fprintf(w, "etcd Version: %s\n", cmp.Or(claimed, byName))
	fmt.Fprintf(w, "Git SHA: %s\n", commit)
	fmt.Fprintf(w, "Go Version: %s\n", runtime.Version())
	fmt.Fprintf(w, "Go OS/Arch: %s/%s\n", runtime.GOOS, runtime.GOARCH)
	fmt.Fprintf(w, "Witan Version: %s\n", version)
}
