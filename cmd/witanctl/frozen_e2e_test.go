//go:build e2e

package main

import (
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// TestE2EFrozenMember gives its script the command freeze, which stops the first endpoint's process.
func TestE2EFrozenMember(t *testing.T) {
	cluster := binaries.StartCluster(t, 3, "--bcrypt-cost", "4")
	params := scriptParams(cluster.URLs()...)
	params.Files = []string{"testdata/cluster/frozen.txtar"}
	setup := params.Setup
	params.Setup = func(env *testscript.Env) error {
		env.Vars = append(env.Vars, "ALIVE="+cluster[1].URL)
		return setup(env)
	}
	params.Cmds["freeze"] = func(*testscript.TestScript, bool, []string) { cluster[0].Signal(syscall.SIGSTOP) }
	testscript.Run(t, params)
}
