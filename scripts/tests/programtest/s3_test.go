//go:build e2e

package programtest

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/testcluster"
)

// A signature covers the path, so this one has characters that clients and servers tend to encode differently.
// It has no + or %, because SeaweedFS calls its list of unfinished uploads URL-encoded, but does not encode it.
const backupPath = "prod eu=1/备份"

const (
	partBytes  = 8 << 20 // larger objects are uploaded in parts
	backupFile = ".wbk"
	baseFile   = ".base"
)

// backupSite is a member that saves its scheduled and its continuous backup in S3.
type backupSite struct {
	s3     *s3Server
	proxy  *s3Proxy
	member *procs.Member
	values map[string]string // what was written, to both APIs
}

func TestBackupsInS3(t *testing.T) {
	requireSetUp(t)
	t.Setenv("AWS_ACCESS_KEY_ID", accessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", secretKey)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	b := &backupSite{s3: startS3Server(t), member: newMember(t), values: map[string]string{}}
	b.proxy = startS3Proxy(t, b.s3.address)
	start(t, b.member)
	for i := range 24 { // 18 MiB of random bytes, which fill more than two parts
		b.put(t, fmt.Sprint("large", i), randomText(768<<10))
	}
	must(t, b.member.Stop())
	b.member.Flags = []string{"--backup-to", b.location(backupPath), "--backup-continuous", "--backup-interval=15s", "--backup-keep=2"}

	inScheduledBackups := maps.Clone(b.values)
	pause := b.proxy.pauseUpload(baseFile)
	start(t, b.member)
	b.restartS3(t, pause, "the archive cannot be written")
	b.restartS3(t, b.proxy.pauseUpload(backupFile), "a scheduled backup has failed")
	b.awaitLog(t, "an old backup was removed")
	b.stopBetweenUploads(t)

	backups := b.s3.list(t, backupFile)
	if len(backups) != 2 {
		t.Fatalf("the bucket has the backups %q, and --backup-keep is 2", backups)
	}
	copied := b.copyWithRclone(t)
	oldest := slices.Min(backups)
	for name, tc := range map[string]struct {
		from, at string
		want     map[string]string
	}{
		"a backup in S3":               {b.location(oldest), "", inScheduledBackups},
		"the archive in S3":            {b.location(backupPath), "latest", b.values},
		"rclone's copy of the backup":  {filepath.Join(copied, oldest), "", inScheduledBackups},
		"rclone's copy of the archive": {filepath.Join(copied, backupPath), "latest", b.values},
	} {
		t.Run(name, func(t *testing.T) {
			mustOutput(t, witan(t, secretKey, "verify", tc.from))
			expectValues(t, restore(t, tc.from, tc.at), tc.want)
		})
	}
	t.Run("a folder instead of a backup", func(t *testing.T) {
		_, err := output(witan(t, secretKey, "restore", "--from", b.location(backupPath), "--data-dir", "data"))
		if err == nil || !strings.Contains(err.Error(), "name one of the backups") {
			t.Errorf("witan restore: %v", err)
		}
	})
	t.Run("a wrong secret key", func(t *testing.T) {
		for _, path := range []string{oldest, backupPath} {
			if _, err := output(witan(t, "wrong", "verify", b.location(path))); err == nil || !strings.Contains(err.Error(), "signature") {
				t.Errorf("witan verify of %s: %v", path, err)
			}
		}
	})
}

// location returns the s3:// URL of a path in the bucket.
func (b *backupSite) location(path string) string {
	return (&url.URL{Scheme: "s3", Host: bucket, Path: "/" + path, RawQuery: "endpoint=" + b.proxy.url}).String()
}

func (b *backupSite) put(t *testing.T, key, value string) {
	_, err := connect(t, b.member).Put(patientContext(t), key, value)
	must(t, err)
	must(t, expectStatus(http.MethodPut, b.member.Client+"/v2/keys/"+key+"?value="+url.QueryEscape(v2Value(value)), "", http.StatusCreated))
	b.values[key] = value
}

func (b *backupSite) logCount(t *testing.T, message string) int {
	log, err := os.ReadFile(b.member.Log)
	must(t, err)
	return bytes.Count(log, []byte(message))
}

// awaitLog waits until the member logs the message once more.
func (b *backupSite) awaitLog(t *testing.T, message string) {
	t.Helper()
	b.awaitLogAfter(t, message, func() {})
}

// awaitLogAfter is awaitLog for a message that cause may bring about at once.
func (b *backupSite) awaitLogAfter(t *testing.T, message string, cause func()) {
	t.Helper()
	before := b.logCount(t, message)
	cause()
	eventually(t, func() error {
		if b.logCount(t, message) == before {
			return b.member.WithLog(fmt.Errorf("the log lacks %q", message))
		}
		return nil
	})
}

// restartS3 kills the S3 server when an upload has reached the pause, and starts it when the member has reported
// the failure. The member must accept writes meanwhile.
func (b *backupSite) restartS3(t *testing.T, pause *pause, failure string) {
	select {
	case <-pause.reached:
	case <-patientContext(t).Done():
		t.Fatal(b.member.WithLog(fmt.Errorf("no %s file was uploaded in parts", pause.suffix)))
	}
	if len(b.s3.unfinishedUploads(t)) == 0 {
		t.Fatal("the S3 server does not list the upload that is in progress")
	}
	b.awaitLogAfter(t, failure, func() {
		b.s3.Kill()
		close(pause.resume)
	})
	b.put(t, "outage"+pause.suffix, "written while S3 was down")
	b.s3.Restart(t, b.s3.command())
	b.awaitLog(t, "a scheduled backup was made")
}

// stopBetweenUploads waits until the interrupted uploads are cleaned up. It then writes a key that only a log segment
// can have, and stops the member.
func (b *backupSite) stopBetweenUploads(t *testing.T) {
	eventually(t, func() error {
		if keys := b.s3.unfinishedUploads(t); len(keys) > 0 {
			return fmt.Errorf("these uploads are unfinished, and their parts take up space: %q", keys)
		}
		return nil
	})
	b.awaitLog(t, "an old backup was removed")
	b.put(t, "last", "written after the last backup")
	must(t, b.member.Stop())
}

// copyWithRclone downloads the bucket, compares each object with what witan has uploaded, and returns the directory.
func (b *backupSite) copyWithRclone(t *testing.T) string {
	dir := t.TempDir()
	mustOutput(t, b.s3.rclone("copy", "s3:"+bucket, dir))
	for _, path := range b.s3.list(t, "") {
		got, err := os.ReadFile(filepath.Join(dir, path))
		must(t, err)
		if want := b.proxy.uploaded("/" + bucket + "/" + path); !bytes.Equal(got, want) {
			t.Errorf("%s: rclone has fetched %d bytes, which differ from the %d that were uploaded", path, len(got), len(want))
		}
		if strings.HasSuffix(path, backupFile) && len(got) <= partBytes {
			t.Errorf("%s has only %d bytes, and so was not uploaded in parts", path, len(got))
		}
		t.Logf("%9d bytes in %s", len(got), path)
	}
	return dir
}

func randomText(size int) string {
	random := make([]byte, size)
	_, _ = rand.Read(random) // it never fails
	return base64.RawURLEncoding.EncodeToString(random)
}

// newMember returns the only member of a cluster, which is not started.
func newMember(t *testing.T) *procs.Member {
	return testcluster.New(t, procs.Config{Kind: procs.Witan, Binary: testcluster.Binary(t, procs.Witan), Members: 1, Groups: 1, Dir: t.TempDir()}).Members[0]
}

func start(t *testing.T, m *procs.Member) {
	must(t, m.Start())
	must(t, m.ReadyV3(patientContext(t)))
}

func connect(t *testing.T, m *procs.Member) *clientv3.Client {
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{m.Client}, Logger: zap.NewNop()})
	must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func witan(t *testing.T, secret string, args ...string) *exec.Cmd {
	cmd := command(t.TempDir(), testcluster.Binary(t, procs.Witan), args...)
	cmd.Env = append(cmd.Env, "AWS_ACCESS_KEY_ID="+accessKey, "AWS_SECRET_ACCESS_KEY="+secret)
	return cmd
}

// restore starts a new member from a backup, or from an archive if at is not empty.
func restore(t *testing.T, from, at string) *procs.Member {
	m := newMember(t)
	args := []string{"restore", "--from", from, "--name", m.Name, "--data-dir", m.DataDir,
		"--initial-cluster", m.Initial, "--initial-advertise-peer-urls", m.Peer}
	if at != "" {
		args = append(args, "--at", at)
	}
	mustOutput(t, witan(t, secretKey, args...))
	start(t, m)
	return m
}

func expectValues(t *testing.T, m *procs.Member, want map[string]string) {
	c := connect(t, m)
	for key, value := range want {
		response, err := c.Get(patientContext(t), key)
		must(t, err)
		if len(response.Kvs) != 1 || string(response.Kvs[0].Value) != value {
			t.Errorf("the v3 key %s is missing, or has another value", key)
		}
		var v2 struct{ Node struct{ Value string } }
		if err := m.GetJSON(t.Context(), "/v2/keys/"+key, &v2); err != nil || v2.Node.Value != v2Value(value) {
			t.Errorf("the v2 key %s has the value %q: %v", key, v2.Node.Value, err)
		}
	}
}

// v2Value shortens a value for the v2 API, because the v3 keys make the backups large enough.
func v2Value(value string) string { return value[:min(len(value), 100)] }
