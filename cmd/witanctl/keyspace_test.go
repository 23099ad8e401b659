package main

import (
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/witan-kv/witan/openapi/client/witantest"
)

// TestFlatScripts runs testdata/flat, the commands for many keys on those of v3, in parallel against
// one member. Each script keeps to prefixes of its own.
func TestFlatScripts(t *testing.T) {
	t.Parallel()
	params := flatParams(t, "--max-txn-ops", "8")
	params.Dir = "testdata/flat"
	testscript.Run(t, params)
}

// TestFlatUsers has a member of its own, because it needs all keys and enables authentication.
func TestFlatUsers(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts another member")
	}
	t.Parallel()
	params := flatParams(t, "--bcrypt-cost", "4")
	params.Files = []string{"testdata/flatusers.txtar"}
	testscript.Run(t, params)
}

// flatParams starts a member, and adds a command for status and doctor, which fail while its disk stalls:
//
//	eventually PROGRAM ARG...   repeats the program until it succeeds
func flatParams(t *testing.T, flags ...string) testscript.Params {
	params := scriptParams(witantest.Start(t, flags...).URL)
	params.Cmds["eventually"] = func(ts *testscript.TestScript, _ bool, args []string) {
		for deadline := time.Now().Add(time.Minute); exitCode(ts, args[0], args[1:]...) != 0; {
			if time.Now().After(deadline) {
				ts.Fatalf("it has failed for a minute")
			}
		}
	}
	return params
}
