package releasetest

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// recordGuarded saves the directory of a member that has a leftover folder of etcd, and an automatic role guest.
func recordGuarded(t *testing.T, r release, witan string) {
	t.Helper()
	m := newMember(t, witan, 1)
	if slices.Compare(numbersOf(r.name), numbersOf("0.12.0")) >= 0 { // by default, its guest gets no permission
		m.Flags = []string{"--auth-guest=all"}
	}
	start(t, m)
	awaitClusterVersion(t, r, m)
	putBoth(t, m)
	succeed(t, m, "PUT", "/v2/auth/users/root", `{"user":"root","password":"pw"}`)
	succeed(t, m, "PUT", "/v2/auth/enable", "")
	must(t, m.Stop())

	// A release records the folder only if it predates the fingerprint, as after a migration.
	leaveEtcdFolder(t, m)
	must(t, os.Remove(filepath.Join(m.DataDir, "etcd-fingerprint")))
	run(t, "touch", filepath.Join(m.DataDir, "identity.json"))
	start(t, m)
	must(t, m.Stop())
	pack(t, m.DataDir, r.file("guarded.tar.zst"))
}

func leaveEtcdFolder(t *testing.T, m *procs.Member) {
	t.Helper()
	for _, name := range []string{"member/snap/db", "member/wal/0000000000000000-0000000000000000.wal"} {
		path := filepath.Join(m.DataDir, name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		save(t, path, "left by etcd")
	}
}

func TestAutomaticGuestStaysOutOfV3(t *testing.T) {
	eachRelease(t, "guarded", func(t *testing.T, r release) {
		m := newMember(t, binaries.Binary(t, "witan"), 1)
		unpack(t, r.file("guarded.tar.zst"), m.DataDir)
		start(t, m)
		if status, body := request(t, m, "", "PUT", "/v2/keys/k", "value=1"); status != http.StatusCreated {
			t.Errorf("an anonymous write of a v2 key: %d %s", status, body)
		}
		if status, body := request(t, m, "", "PUT", "/v3/keys//k", "1"); status != http.StatusUnauthorized {
			t.Errorf("an anonymous write of a v3 key: %d %s", status, body)
		}
		succeed(t, m, "PUT", "/v3/keys//k", "1")
	})
}

func TestRecordedEtcdFolderMayNotChange(t *testing.T) {
	eachRelease(t, "guarded", func(t *testing.T, r release) {
		m := newMember(t, binaries.Binary(t, "witan"), 1)
		unpack(t, r.file("guarded.tar.zst"), m.DataDir)
		save(t, filepath.Join(m.DataDir, "member/snap/db"), "restored")
		expectRefusal(t, m, "has appeared or changed")
	})
}

// Unpacking gives the folder new times, so only the release's checksums can show that nothing was restored.
func TestRecordedEtcdFolderMayLoseItsLog(t *testing.T) {
	eachRelease(t, "checksums", func(t *testing.T, r release) {
		m := newMember(t, binaries.Binary(t, "witan"), 1)
		unpack(t, r.file("guarded.tar.zst"), m.DataDir)
		must(t, os.RemoveAll(filepath.Join(m.DataDir, "member/wal")))
		run(t, "touch", "-t", "200201010000", filepath.Join(m.DataDir, "identity.json"))
		start(t, m)
	})
}
