package releasetest

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// recordRefusedRestore saves the directory of a member that was restored beside a live cluster.
func recordRefusedRestore(t *testing.T, r release, witan string) {
	t.Helper()
	live := newMember(t, witan, 1)
	start(t, live)
	putBoth(t, live)
	m := newMember(t, witan, restored.groups, "--initial-cluster", "m0=http://sample.invalid:2380,m1="+live.Peer)
	restore(t, witan, r.file("backup"), m)
	expectRefusal(t, m, "restore-refused")
	pack(t, m.DataDir, r.file("refused.tar.zst"))
}

func expectRefusal(t *testing.T, m *procs.Member, reason string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	must(t, m.Start())
	status, err := m.WaitExit(ctx)
	must(t, err)
	log, err := os.ReadFile(m.Log)
	must(t, err)
	if status != 1 || !strings.Contains(string(log), reason) {
		t.Fatalf("got status %d, want 1 and %q in:\n%s", status, reason, log)
	}
}

func TestRefusedRestoreStaysRefused(t *testing.T) {
	eachRelease(t, "markers", func(t *testing.T, r release) {
		m := newMember(t, binaries.Binary(t, "witan"), restored.groups)
		unpack(t, r.file("refused.tar.zst"), m.DataDir)
		expectRefusal(t, m, "found earlier")
		must(t, os.Remove(filepath.Join(m.DataDir, "restore-refused")))
		start(t, m)
		expect(t, r.file(restored.name+".txt"), answers(t, r, restored, m))
	})
}

// Without its marker, the sample would count as misplaced data, and override the configuration file.
func TestIntendedDirectoryIsNotMisplaced(t *testing.T) {
	eachRelease(t, "markers", func(t *testing.T, r release) {
		dir := t.TempDir()
		unpack(t, r.file(clean.name+".tar.zst"), dir+"/default")
		save(t, dir+"/witan.yml", "data-dir: "+dir+"/configured")
		command := []string{"ETCD_DEFAULT_DATA_DIR=" + dir + "/default", binaries.Binary(t, "witan"), "--print-config", "--config-file", dir + "/witan.yml"}
		if settings, _ := run(t, "env", append(command, founder...)...); !strings.Contains(settings, dir+"/configured") {
			t.Errorf("the settings are:\n%s", settings)
		}
	})
}

// etcd refuses a data directory in which it cannot write the file .touch.
func TestEtcdStaysOut(t *testing.T) {
	eachRelease(t, "touch", func(t *testing.T, r release) {
		m := newMember(t, binaries.Binary(t, "witan"), clean.groups)
		unpack(t, r.file(clean.name+".tar.zst"), m.DataDir)
		expectGuard := func(when string) {
			err := os.WriteFile(filepath.Join(m.DataDir, ".touch"), nil, 0o600)
			if !errors.Is(err, syscall.EISDIR) {
				t.Fatalf("%s, a write of .touch returns %v", when, err)
			}
		}
		expectGuard("in the sample")
		start(t, m)
		must(t, m.Stop())
		expectGuard("after this build has run")
	})
}
