package client_test

import (
	"flag"
	"log"
	"os"
	"slices"
	"sync"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

var examples exampleTB

// serverURL returns the URL of the server that the examples share. The first call starts it.
var serverURL = sync.OnceValue(func() string {
	launch.KeepInShort(&examples)
	return binaries.Start(&examples).URL
})

func TestMain(m *testing.M) {
	if flag.Parse(); testing.Short() && flag.Lookup("test.skip").Value.String() == "" {
		_ = flag.Set("test.skip", "^Example") // they start a server, and cannot skip themselves
	}
	defer examples.close()
	m.Run()
}

// exampleTB is the part of testing.TB that witantest.Start uses. Examples have no TB of their own.
type exampleTB struct {
	testing.TB
	cleanups []func()
}

func (*exampleTB) Helper()                           {}
func (*exampleTB) Name() string                      { return "Example" }
func (*exampleTB) Failed() bool                      { return false }
func (*exampleTB) Fatal(args ...any)                 { log.Panic(args...) }
func (*exampleTB) Fatalf(format string, args ...any) { log.Panicf(format, args...) }
func (e *exampleTB) Cleanup(f func())                { e.cleanups = append(e.cleanups, f) }

func (e *exampleTB) TempDir() string {
	dir := must(os.MkdirTemp("", "witan-example"))
	e.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

func (e *exampleTB) close() {
	for _, f := range slices.Backward(e.cleanups) {
		f()
	}
}
