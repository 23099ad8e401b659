package main

import (
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/witan-kv/witan/openapi/client/witantest"
)

// TestFlatScripts runs testdata/flat, the commands for many keys on those of v3, in parallel against
// one member. Each script keeps to prefixes of its own.
func TestFlatScripts(t *testing.T) {
	t.Parallel()
	params := scriptParams(witantest.Start(t, "--max-txn-ops", "8").URL)
	params.Dir = "testdata/flat"
	testscript.Run(t, params)
}

// TestFlatUsers has a member of its own, because it needs all keys and enables authentication.
func TestFlatUsers(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts another member")
	}
	t.Parallel()
	params := scriptParams(witantest.Start(t, "--bcrypt-cost", "4").URL)
	params.Files = []string{"testdata/flatusers.txtar"}
	testscript.Run(t, params)
}
