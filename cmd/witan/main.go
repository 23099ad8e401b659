package main

import (
	"context"
	"os"
	"path/filepath"
	_ "time/tzdata" // for timefmt.LoadLocal

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/cmd/witan/internal/recovery"
	"github.com/witan-kv/witan/cmd/witan/internal/timerslack"
	_ "github.com/witan-kv/witan/cmd/witan/internal/workdir"
	"github.com/witan-kv/witan/internal/buildinfo"
	"github.com/witan-kv/witan/internal/util/timefmt"
)

// The linker can set both; see the Makefile.
var (
	version = buildinfo.Version
	commit  = buildinfo.NoCommit
)

func main() {
	if err := execNamedProgram(os.Args[1:]); err != nil {
		os.Exit(command.Report(os.Stderr, err))
	}
	timefmt.LoadLocal()
	commit = buildinfo.Commit(commit)
	timerslack.Widen()
	captureGRPCLog()
	ctx, release := catchSignals(context.Background())
	var status int
	if filepath.Base(os.Args[0]) == "etcdutl" {
		cobra.EnablePrefixMatching = true // etcdutl takes "snap stat"
		status = recovery.Etcdutl(ctx, "etcdutl", version, os.Args[1:], os.Stdout, os.Stderr)
	} else {
		status = run(ctx, os.Args[1:], os.Environ(), os.Stdout, os.Stderr)
	}
	release()
	endAsSignalled(ctx) // returns only if no signal stopped us
	os.Exit(status)
}
