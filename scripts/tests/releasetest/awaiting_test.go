package releasetest

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// recordAwaiting saves a founder that has not started yet, and must first see that the other machines are empty.
func recordAwaiting(t *testing.T, r release, witan string) {
	t.Helper()
	k := newKeyed(t, witan)
	run(t, witan, slices.Concat([]string{"init", "--await-empty-peers", "--join", freeport.Address(t)}, k.settings)...)
	must(t, os.Remove(k.path("root.env"))) // no test needs its password
	pack(t, k.dir, r.file("awaiting.tar.zst"))
}

func unpackAwaiting(t *testing.T, r release) *keyed {
	t.Helper()
	k := newKeyed(t, binaries.Binary(t, "witan"))
	unpack(t, r.file("awaiting.tar.zst"), k.dir)
	must(t, os.Chmod(k.path("cluster.key"), 0o600))
	return k
}

func TestAwaitingFounderCreatesNoSecondCluster(t *testing.T) {
	eachRelease(t, "awaiting", func(t *testing.T, r release) {
		first := unpackAwaiting(t, r)
		first.start(t) // without --join, it has nobody to wait for
		if _, err := os.Stat(first.path("data/await-empty-peers")); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("the marker outlasts the founding: %v", err)
		}

		second := unpackAwaiting(t, r)
		second.Flags = []string{"--join", procs.Address(first.Peer)}
		expectRefusal(t, second.Member, "witan init has prepared a new cluster")
	})
}
