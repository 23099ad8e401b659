package launch

import (
	"runtime/debug"
	"strings"
	"sync"
	"testing"
)

var kept sync.Map // the names of the top-level tests that have called KeepInShort

// SkipIfShort is the rule for tests with real servers: under -short they are skipped, except for KeepInShort.
func SkipIfShort(tb testing.TB) {
	tb.Helper()
	if !testing.Short() || !inThisModule() {
		return
	}
	top, _, _ := strings.Cut(tb.Name(), "/")
	if _, ok := kept.Load(top); !ok {
		tb.Skip("it starts processes, and -short is set")
	}
}

// inThisModule is false in the tests of a program that uses witantest, which decides itself what -short means.
func inThisModule() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && info.Main.Path == "github.com/witan-kv/witan"
}

// KeepInShort lets a top-level test and its subtests start processes under -short. It is for the few tests that
// are the short run of the real binaries, and for those whose process is quick.
func KeepInShort(tb testing.TB) { kept.Store(tb.Name(), true) }
