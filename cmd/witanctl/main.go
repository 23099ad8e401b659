// Command witanctl is the command line client of witan. It has the commands of
// etcdctl in its v2 and v3 forms, with the same output and exit codes, and more of
// its own. It uses only the public APIs: v2 through openapi/client, v3 through etcd's client.
//
// Each subject is a package with a function Commands, which root.go lists: under internal/commands/v2 or
// internal/commands/v3 if it speaks only that API, and directly under internal if it serves both. Package cli
// has what all of them share. docs/cli.md and the man pages are generated from the commands' help texts.
package main

import (
	"context"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	_ "time/tzdata" // for timefmt.LoadLocal

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/util/timefmt"
)

//go:generate go run . markdown ../../docs/cli.md

// defaultAPI is set to 3 by the linker for the tarball that replaces etcd's; see deployments/goreleaser.yml.
var defaultAPI = "2"

// programName returns the name by which a shell finds the program.
func programName(path string) string {
	if runtime.GOOS == "windows" {
		path = strings.TrimSuffix(strings.ToLower(path), ".exe")
	}
	return filepath.Base(path)
}

func main() {
	timefmt.LoadLocal()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	app := &cli.App{
		CalledAs: programName(os.Args[0]), DefaultV3: defaultAPI == "3", NewRoot: newRoot,
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr,
	}
	code := app.Run(ctx, newRoot(app), os.Args[1:])
	stop()
	os.Exit(code)
}
