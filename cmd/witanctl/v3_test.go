package main

import (
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/witan-kv/witan/openapi/client/witantest"
)

// TestV3Scripts runs testdata/v3 in parallel against one member. Each script
// keeps to keys of its own, in both APIs. $DEAD is an address at which nothing listens.
func TestV3Scripts(t *testing.T) {
	t.Parallel()
	m := witantest.Start(t, "--bcrypt-cost", "4")
	params := scriptParams(m.URL)
	params.Dir = "testdata/v3"
	setup := params.Setup
	params.Setup = func(env *testscript.Env) error {
		env.Setenv("DEAD", witantest.FreeAddr(t))
		return setup(env)
	}
	testscript.Run(t, params)
}
