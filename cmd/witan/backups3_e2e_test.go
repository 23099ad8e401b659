//go:build e2e

package main

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// breakDownloads ends each download of a backup after 300 bytes.
func breakDownloads(store http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet || !strings.Contains(r.URL.Path, ".wbk") {
			store.ServeHTTP(w, r)
			return
		}
		response := httptest.NewRecorder()
		store.ServeHTTP(response, r)
		maps.Copy(w.Header(), response.Header())
		w.WriteHeader(response.Code)
		_, _ = w.Write(response.Body.Next(300)) // net/http closes the connection after a short body
	})
}

// TestE2EBackupsToS3 follows encrypted backups from a bucket that is missing to a restored member.
func TestE2EBackupsToS3(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	bucket := s3mem.New()
	server := httptest.NewServer(breakDownloads(gofakes3.New(bucket).Server()))
	t.Cleanup(server.Close)
	data, to := t.TempDir(), "s3://bucket/prod?endpoint="+server.URL
	recipient, identity := newIdentity(t)
	p := startProcess(t, data, "--backup-to", to, "--backup-interval", "1s", "--backup-keep", "2", "--backup-recipient", recipient)
	mustSetKey(t, p, "/k")
	p.awaitLog(t, "bucket does not exist")

	const foreign = "prod/other-1-2-20200101T000000Z.wbk"
	if err := bucket.CreateBucket("bucket"); err != nil {
		t.Fatal(err)
	}
	if _, err := bucket.PutObject("bucket", foreign, map[string]string{"Last-Modified": "Wed, 01 Jan 2020 00:00:00 GMT"}, strings.NewReader("x"), 1, nil); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "two backups are left beside another member's", func() bool {
		made := strings.Count(p.Log(), "a scheduled backup was made")
		list, err := bucket.ListBucket("bucket", nil, gofakes3.ListBucketPage{})
		return made > 2 && err == nil && len(list.Contents) == 3 &&
			slices.ContainsFunc(list.Contents, func(c *gofakes3.Content) bool { return c.Key == foreign })
	})
	p.Stop(t, syscall.SIGTERM)

	p = startProcess(t, data, "--backup-to", to)
	poll.Until(t, "the age is read from the bucket", func() bool {
		_, metrics := get(t, p.url+"/metrics")
		return strings.Contains(metrics, "\nwitan_backup_age_seconds ") && !strings.Contains(metrics, "\nwitan_backup_age_seconds +Inf")
	})
	p.Stop(t, syscall.SIGTERM)
	if strings.Contains(p.Log(), "a scheduled backup was made") {
		t.Error("a restart has brought a backup forward")
	}

	restored := t.TempDir()
	_, urls, _ := strings.Cut(wantSubcommand(t, []string{"restore", "--from", to, "--data-dir", restored}, exitFailed, "newest are:"), "newest are:")
	newest := strings.Fields(urls)[0]
	wantSubcommand(t, []string{"verify", newest}, exitFailed, "is encrypted with age")
	wantSubcommand(t, []string{"verify", "--identity", identity, newest}, exitOK, "nothing is wrong")
	wantSubcommand(t, []string{"verify", strings.Replace(to, "prod", foreign, 1)}, exitFailed, "neither a backup of witan nor a snapshot of etcd")
	wantSubcommand(t, []string{"restore", "--from", newest, "--identity", identity, "--data-dir", restored}, exitOK, "nodes restored: 1")
	if code, body := get(t, startProcess(t, restored).url+"/v2/keys/k"); !strings.Contains(body, `"value":"v"`) {
		t.Errorf("after the restore: %d %s", code, body)
	}
}
