//go:build e2e

package main

import (
	"bytes"
	"context"
	"flag"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/snapshot"
	"go.uber.org/zap"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

var (
	snapshotKeys       = flag.Int("snapshot-keys", 100_000, "how many keys TestE2ESnapshotOfEtcd puts into etcd 3.4; 3.7 gets a tenth")
	snapshotValueBytes = flag.Int("snapshot-value-bytes", 16, "the length of their values")
)

// TestE2ESnapshotOfEtcd restores the snapshots of real releases of etcd, and compares the two servers.
func TestE2ESnapshotOfEtcd(t *testing.T) {
	for name, tc := range map[string]struct {
		program string
		keys    int
	}{
		"3.4": {"etcd", *snapshotKeys},
		"3.7": {"../../bin/test/etcd-3.7", *snapshotKeys / 10},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			etcdDir, dir := t.TempDir(), t.TempDir()
			url, stop := startEtcdV3(t, tc.program, etcdDir)
			c := dialV3(t, url, "", "")
			fillV3(t, c, tc.keys)
			addUsersV3(t, c)
			file, db := saveSnapshot(t, url), filepath.Join(etcdDir, "member/snap/db")
			wantSubcommand(t, []string{"verify", db}, 1, "is in use")
			wantSubcommand(t, []string{"restore", "--from", file, "--data-dir", dir}, 0,
				"its SHA-256 is right", "keys and users of v2 are not in such a file", "v3 users restored: 3, roles: 1; auth is enabled",
				"the keys of the v2 API are refused")
			checkRestoredV3(t, url, startProcess(t, dir).url)
			stop()
			if tc.keys < *snapshotKeys { // once is enough
				wantSubcommand(t, []string{"verify", db}, 0, "without a SHA-256", "v3 users read: 3")
				wantSubcommand(t, []string{"verify", inBucket(t, file)}, 0, "its SHA-256 is right", "v3 users read: 3")
			}
		})
	}
}

// TestE2ESnapshotOfWitan takes a snapshot with etcd's tools, and restores both key spaces with their users.
func TestE2ESnapshotOfWitan(t *testing.T) {
	t.Parallel()
	old, dir := startProcess(t, t.TempDir(), "--bcrypt-cost", "4").url, t.TempDir()
	c := dialV3(t, old, "", "")
	fillV3(t, c, 1000)
	put(t, old, "/tree", "of v2")
	requestV2(t, http.MethodPut, old+"/v2/auth/users/root", "", `{"user":"root","password":"v2"}`, http.StatusCreated)
	addUsersV3(t, c)
	requestV2(t, http.MethodPut, old+"/v2/auth/enable", rootPassword, "", http.StatusOK)

	file := saveSnapshot(t, old)
	wantSubcommand(t, []string{"verify", file}, 0, "nodes read: 1", "v2 users read: 1, roles: 1; auth is enabled", "v3 users read: 3, roles: 1; auth is enabled")
	byLibrary := filepath.Join(t.TempDir(), "library.db")
	if version, err := snapshot.SaveWithVersion(testContext(t), zap.NewNop(), configV3(old, "root", rootPassword), byLibrary); err != nil || version != "3.7.0" {
		t.Errorf("etcd's Go client: %q, %v", version, err)
	}
	wantSubcommand(t, []string{"verify", byLibrary}, 0, "nothing is wrong")
	wantSubcommand(t, []string{"restore", "--from", file, "--data-dir", dir, "--max-cluster-version", "1"}, 1, "needs cluster version 3")
	wantSubcommand(t, []string{"restore", "--from", file, "--data-dir", dir}, 0, "nodes restored: 1", "v2 users restored: 1", "v3 users restored: 3")
	wantSubcommand(t, []string{"verify", dir}, 0, "v2 users read: 1", "v3 users read: 3")

	restored := startProcess(t, dir).url
	checkRestoredV3(t, old, restored)
	requestV2(t, http.MethodGet, restored+"/v2/keys/tree", "", "", http.StatusUnauthorized)
	if body := requestV2(t, http.MethodGet, restored+"/v2/keys/tree", "v2", "", http.StatusOK); !strings.Contains(body, "of v2") {
		t.Errorf("the key of v2: %s", body)
	}
}

// requestV2 sends a request, as root unless password is "", and checks the status.
func requestV2(t *testing.T, method, url, password, body string, want int) string {
	t.Helper()
	req := valueOf(http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body)))(t)
	req.Header.Set("Content-Type", "application/json")
	if password != "" {
		req.SetBasicAuth("root", password)
	}
	got, response := do(t, req)
	if got != want {
		t.Fatalf("%s %s: %d %s", method, url, got, response)
	}
	return response
}

// startEtcdV3 starts a member of etcd, and returns when it serves.
func startEtcdV3(t *testing.T, program, dir string) (url string, stop func()) {
	t.Helper()
	url, peer := freeURL(t), freeURL(t)
	cmd := exec.Command(binaries.Program(t, program), "--data-dir", dir, "--listen-client-urls", url, "--advertise-client-urls", url,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer,
		"--bcrypt-cost", "4", "--unsafe-no-fsync")
	p := launchCommand(t, cmd)
	p.Await(t, "etcd is healthy", func() bool { _, ok := tryGet(t, url+"/health"); return ok })
	return url, func() { p.Stop(t, syscall.SIGTERM) }
}

// saveSnapshot runs `etcdctl snapshot save` as root, and returns the file.
func saveSnapshot(t *testing.T, url string) string {
	t.Helper()
	binaries.Program(t, "etcdctl")
	file := filepath.Join(t.TempDir(), "snapshot.db")
	cmd := exec.CommandContext(testContext(t), "etcdctl", "--endpoints", url, "--user", "root:"+rootPassword, "--dial-timeout", "1m", "snapshot", "save", file)
	cmd.Env = append(os.Environ(), "ETCDCTL_API=3")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return file
}

// inBucket returns an S3 URL that has the content of a file.
func inBucket(t *testing.T, file string) string {
	t.Helper()
	content, store := valueOf(os.ReadFile(file))(t), s3mem.New()
	if err := store.CreateBucket("bucket"); err != nil {
		t.Fatal(err)
	}
	modified := map[string]string{"Last-Modified": "Wed, 01 Jan 2020 00:00:00 GMT"}
	valueOf(store.PutObject("bucket", "snapshot.db", modified, bytes.NewReader(content), int64(len(content)), nil))(t)
	server := httptest.NewServer(gofakes3.New(store).Server())
	t.Cleanup(server.Close)
	return "s3://bucket/snapshot.db?anonymous=true&region=us-east-1&endpoint=" + server.URL
}

// testContext limits one step of a test.
func testContext(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 5*testTimeout)
	t.Cleanup(cancel)
	return ctx
}

func configV3(url, user, password string) clientv3.Config {
	return clientv3.Config{Endpoints: []string{url}, Username: user, Password: password, DialTimeout: testTimeout, Logger: zap.NewNop()}
}

func dialV3(t *testing.T, url, user, password string) *clientv3.Client {
	t.Helper()
	c := valueOf(clientv3.New(configV3(url, user, password)))(t)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// valueOf returns a function that gives the result of a call, or ends the test.
func valueOf[V any](v V, err error) func(*testing.T) V {
	return func(t *testing.T) V {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}
