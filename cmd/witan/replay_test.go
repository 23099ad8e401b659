package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/witan-kv/witan/internal/util/agefile"
	"github.com/witan-kv/witan/store/backup"
)

// sampleArchive was written by 0.5.0 with two groups, and is never changed: every build must replay it.
// Its final.wbk is the member's own backup after the last change.
const sampleArchive = "testdata/archive-1"

func TestArchiveCommands(t *testing.T) {
	if testing.Short() {
		t.Skip("it opens many stores")
	}
	testscript.Run(t, testscript.Params{
		Files: []string{"testdata/archive.txtar"}, RequireExplicitExec: true,
		Setup: func(e *testscript.Env) error {
			return os.CopyFS(filepath.Join(e.WorkDir, "A"), os.DirFS(sampleArchive))
		},
	})
}

// TestSampleArchive replays the sample from its first base, encrypted and in a bucket.
func TestSampleArchive(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	recipient, identity := newIdentity(t)
	recipients, err := agefile.ReadRecipients([]string{recipient}, nil)
	bucket, sample := s3mem.New(), os.DirFS(sampleArchive)
	err = errors.Join(err, bucket.CreateBucket("bucket"), fs.WalkDir(sample, "archive", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || strings.HasSuffix(path, ".base") && !strings.HasPrefix(d.Name(), "0000000001") {
			return err
		}
		var b bytes.Buffer
		plain, readErr := fs.ReadFile(sample, path)
		encryptErr := recipients.Encrypt(&b, func(w io.Writer) error { _, err := w.Write(plain); return err })
		_, err = bucket.PutObject("bucket", "prod/"+path+".age", map[string]string{"Last-Modified": "Wed, 30 Dec 2026 12:00:00 GMT"}, &b, int64(b.Len()), nil)
		return errors.Join(readErr, encryptErr, err)
	}))
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(gofakes3.New(bucket).Server())
	t.Cleanup(server.Close)
	from, to := "s3://bucket/prod?endpoint="+server.URL, filepath.Join(t.TempDir(), "then.wbk.age")
	for want, args := range map[string][]string{
		"name the file of its private key": {"verify", from},
		"is a backup of that moment":       {"replay", "--from", from, "--at", "latest", "--to", to, "--identity", identity, "--recipient", recipient},
	} {
		if out, err := exec.CommandContext(t.Context(), "witan", args...).CombinedOutput(); !strings.Contains(string(out), want) {
			t.Fatalf("%q: %v\n%s", args, err, out)
		}
	}
	if got, want := backupContent(t, to, identity), backupContent(t, sampleArchive+"/final.wbk"); got != want {
		t.Errorf("replayed:\n%s\nthe member had:\n%s", got, want)
	}
}

// backupContent returns all of a backup that does not change with time. It must be encrypted if there is an identity.
func backupContent(t *testing.T, path string, identities ...string) string {
	t.Helper()
	file, readErr := os.ReadFile(path)
	plain, encrypted, err := agefile.Decrypt(bytes.NewReader(file), identities)
	if err = errors.Join(readErr, err); err != nil || encrypted != (len(identities) > 0) {
		t.Fatalf("%s: encrypted: %t, %v", path, encrypted, err)
	}
	r, err := backup.NewReader(plain)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	info := r.Info()
	info.Time = time.Time{}
	content := fmt.Sprintln(info)
	err = r.ReadFlat(
		func(l *backup.Lease) error { content += fmt.Sprintln(l.ID, l.TTL); return nil },
		func(k *backup.FlatKey) error { content += fmt.Sprintln(*k); return nil },
	)
	for err == nil {
		var n backup.Node
		n, err = r.Next()
		n.Left = 0
		content += fmt.Sprintln(n)
	}
	if !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	return content
}
