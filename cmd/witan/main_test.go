package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
)

// The released exit statuses.
const exitOK, exitFailed, exitUsage = 0, 1, 2

// TestMain lets this test binary stand in for the command: anything that runs
// "witan" in these tests runs main, coverage and race detector included.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "etcd" { // in the list below, it would hide the real etcd
		main()
	}
	testscript.Main(m, map[string]func(){"witan": main, "etcdutl": main, "stubborn": stubborn})
}

// stubborn is a program that keeps running after the first signal.
func stubborn() {
	ctx, release := catchSignals(context.Background())
	defer release()
	fmt.Println("running")
	<-ctx.Done()
	fmt.Println(context.Cause(ctx))
	time.Sleep(testTimeout)
}

// TestScripts runs the command line as a user would (testdata/script).
func TestScripts(t *testing.T) {
	testscript.Run(t, testscript.Params{Dir: "testdata/script", RequireExplicitExec: true})
}
