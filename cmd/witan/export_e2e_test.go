//go:build e2e

package main

import (
	"flag"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"go.etcd.io/etcd/client/v3/snapshot"
	"go.uber.org/zap"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

var moreEtcds = flag.String("etcds", "", "further releases for TestE2EExport, as ETCD=ETCDUTL,ETCD=ETCDUTL")

// TestE2EExport moves to real releases of etcd, by each of the three ways to a snapshot in their format, and back.
func TestE2EExport(t *testing.T) {
	t.Parallel()
	dataDir, files := t.TempDir(), t.TempDir()
	flags := []string{"--bcrypt-cost", "4", "--snapshot-format", "etcd", "--groups", "2"}
	first := startProcess(t, dataDir, flags...)
	c := dialV3(t, first.url, "", "")
	fillV3(t, c, 1000)
	put(t, first.url, "/tree", "of v2")
	requestV2(t, http.MethodPut, first.url+"/v2/auth/users/root", "", `{"user":"root","password":"v2"}`, http.StatusCreated)
	addUsersV3(t, c)
	requestV2(t, http.MethodPut, first.url+"/v2/auth/enable", rootPassword, "", http.StatusOK)

	saved, backup := saveSnapshot(t, first.url), filepath.Join(files, "backup.wbk")
	if err := os.WriteFile(backup, []byte(requestV2(t, http.MethodGet, first.url+"/v2/backup", "v2", "", http.StatusOK)), 0o600); err != nil {
		t.Fatal(err)
	}
	wantSubcommand(t, []string{"export", "--from", dataDir, "--to", filepath.Join(files, "x")}, 1, "stop the member first")
	first.Stop(t, syscall.SIGKILL)
	ofBackup, ofDir := filepath.Join(files, "backup.db"), filepath.Join(files, "dir.db")
	gaps := map[string]int64{ofBackup: 1e13} // the clock
	for _, args := range [][]string{{"export", backup, "--to", ofBackup}, {"export", dataDir, "--to", ofDir, "--keep-revision"}} {
		wantSubcommand(t, args, 0, "v3 keys exported: 1000, leases: 10",
			"v3 users exported: 3", "cannot take the keys and directories of v2: 1;", "cannot take the users of v2: 1,")
	}
	wantSubcommand(t, []string{"export", "--from", backup, "--to", ofDir}, 1, "exists")
	old := startProcess(t, dataDir, flags...).url

	for name, file := range map[string]string{"a snapshot": saved, "a backup": ofBackup, "a directory": ofDir} {
		for _, release := range strings.Split(strings.Trim("etcd=etcdctl,../../bin/test/etcd-3.7=../../bin/test/etcdutl-3.7,"+*moreEtcds, ","), ",") {
			etcd, tool, _ := strings.Cut(release, "=")
			t.Run(name+" to "+filepath.Base(etcd), func(t *testing.T) {
				t.Parallel()
				url := restoreInEtcd(t, etcd, tool, file)
				checkRestoredAbove(t, old, url, gaps[file])
				if file == saved && etcd == "etcd" { // once is enough
					checkBackInWitan(t, old, saved, saveSnapshot(t, url))
				}
			})
		}
	}
}

// A recovery begins with a snapshot of a survivor that cannot finish its start.
func TestE2EExportWithoutAQuorum(t *testing.T) {
	t.Parallel()
	settings, dirs := membersNamed(t, "a", "b"), []string{t.TempDir(), t.TempDir()}
	flags := []string{"--snapshot-format", "etcd", "--heartbeat-interval", "20", "--election-timeout", "200"}
	members := startMembers(t, settings, dirs, flags...)
	fillV3(t, dialV3(t, members[0].url, "", ""), 10)
	members[1].Stop(t, syscall.SIGKILL)
	members[0].Stop(t, syscall.SIGTERM)
	survivor := launchMember(t, dirs[0], slices.Concat(settings[0], flags, []string{"--listen-client-urls", members[0].url})...)
	survivor.Await(t, "it gives its own copy", func() bool { _, ok := tryGet(t, members[0].url+"/v2/backup?stale=true"); return ok })
	if _, metrics := get(t, members[0].url+"/metrics"); !strings.Contains(metrics, "\netcd_server_has_leader 0\n") {
		t.Error("no alert would see that it has no leader")
	}
	file := filepath.Join(t.TempDir(), "snapshot.db")
	valueOf(snapshot.SaveWithVersion(testContext(t), zap.NewNop(), configV3(members[0].url, "", ""), file))(t)
	wantSubcommand(t, []string{"verify", file}, 0, "snapshot of etcd 3", "v3 keys read: 10,", "had no quorum")
}

// restoreInEtcd restores a snapshot with etcd's own tool, and starts etcd on it.
func restoreInEtcd(t *testing.T, etcd, tool, file string) (url string) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "etcd")
	for _, args := range [][]string{{"snapshot", "status", file}, {"snapshot", "restore", file, "--data-dir", dir}} {
		cmd := exec.CommandContext(testContext(t), binaries.Program(t, tool), args...)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", cmd, err, out)
		}
	}
	url, _ = startEtcdV3(t, etcd, dir)
	return url
}

// checkBackInWitan restores a snapshot of witan in etcd's format, and reads one that etcd has made after it ran on that.
func checkBackInWitan(t *testing.T, old, saved, later string) {
	t.Helper()
	wantSubcommand(t, []string{"verify", later}, 0, "as old as that snapshot", "nodes read: 1", "v3 keys read: 1001", "v2 users read: 1")
	dir := t.TempDir()
	wantSubcommand(t, []string{"restore", "--from", saved, "--data-dir", dir}, 0, "nodes restored: 1", "v2 users restored: 1", "groups: 2")
	restored := startProcess(t, dir).url
	checkRestoredV3(t, old, restored)
	if body := requestV2(t, http.MethodGet, restored+"/v2/keys/tree", "v2", "", http.StatusOK); !strings.Contains(body, "of v2") {
		t.Errorf("the key of v2: %s", body)
	}
}
