//go:build e2e

package main

import (
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2EExtensionsAgainstEtcd(t *testing.T) {
	t.Parallel()
	params := scriptParams(binaries.StartEtcd(t).URL)
	params.Files = []string{"testdata/etcd.txtar"}
	testscript.Run(t, params)
}
