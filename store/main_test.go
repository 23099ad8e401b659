package store_test

import (
	"os"
	"testing"

	"go.uber.org/goleak"

	"github.com/witan-kv/witan/internal/testseam"
)

func TestMain(m *testing.M) {
	if dir := os.Getenv(childDir); dir != "" {
		runChild(dir)
		return
	}
	testseam.KeepArenas = true
	goleak.VerifyTestMain(m,
		// Badger leaves these two behind when it fails to open a damaged
		// database; an open database that we forgot would show many others.
		goleak.IgnoreTopFunction("github.com/dgraph-io/badger/v4.(*DB).monitorCache"),
		goleak.IgnoreTopFunction("github.com/dgraph-io/ristretto/v2/z.(*AllocatorPool).freeupAllocators"))
}
