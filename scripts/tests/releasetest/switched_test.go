package releasetest

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// migrateArgs is the witanctl command whose state is in switched.json. It copies within one cluster.
func migrateArgs(m *procs.Member, state string) []string {
	return []string{"migrate", "/old", "--no-sync", "--from", m.Client, "--to", m.Client, "--to-prefix", "/new", "--state-file", state}
}

// recordSwitched saves the state of a migration that is complete, and the member that has both of its sides.
func recordSwitched(t *testing.T, r release, bin string) {
	t.Helper()
	m := newMember(t, filepath.Join(bin, "witan"), 1)
	start(t, m)
	succeed(t, m, "PUT", "/v2/keys/old/host", "value=db1")
	run(t, filepath.Join(bin, "witanctl"), migrateArgs(m, r.file("switched.json"))...)
	must(t, m.Stop())
	pack(t, m.DataDir, r.file("switched.tar.zst"))
}

func TestCompletedMigrationKeepsLaterWrites(t *testing.T) {
	eachRelease(t, "switched", func(t *testing.T, r release) {
		witanctl := binaries.Binary(t, "witanctl")
		m := newMember(t, binaries.Binary(t, "witan"), 1)
		unpack(t, r.file("switched.tar.zst"), m.DataDir)
		start(t, m)
		dir := t.TempDir() // for a copy, because migrate writes to its state
		run(t, "cp", r.file("switched.json"), r.file("switched.json.founding"), dir)
		args := migrateArgs(m, filepath.Join(dir, "switched.json"))

		succeed(t, m, "PUT", "/v2/keys/new/host", "value=db2")
		out, err := exec.CommandContext(t.Context(), witanctl, args...).CombinedOutput()
		if err == nil || !strings.Contains(string(out), "clients may have switched") {
			t.Errorf("another copy: %v\n%s", err, out)
		}
		if answer := succeed(t, m, "GET", "/v2/keys/new/host", ""); !strings.Contains(answer, `"db2"`) {
			t.Errorf("the client's write is reverted: %s", answer)
		}
		run(t, witanctl, append(args, "--overwrite")...)
	})
}
