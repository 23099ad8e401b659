package main

import (
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/witan-kv/witan/openapi/client/witantest"
)

// TestUsers has a member of its own, because it enables authentication.
func TestUsers(t *testing.T) {
	t.Parallel()
	params := scriptParams(witantest.Start(t, "--bcrypt-cost", "4").URL)
	params.Files = []string{"testdata/users.txtar"}
	testscript.Run(t, params)
}
