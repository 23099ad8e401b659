package httpapi_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/rs/zerolog"
	"golang.org/x/crypto/bcrypt"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func expectInRecord(t *testing.T, name, record string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(record, part) {
			t.Errorf("%s lacks %s:\n%s", name, part, record)
		}
	}
	if strings.Contains(record, "s3cret") || strings.Contains(record, "$2a$") {
		t.Errorf("%s shows a password:\n%s", name, record)
	}
}

func TestChangesAreRecorded(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "audit.log")
		trail, err := audit.Open(file, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		var log bytes.Buffer
		h := newServer(t, clustertest.Start(t, clustertest.Options{}).Nodes[0],
			httpapi.Config{Audit: trail, Logger: zerolog.New(&log), BcryptCost: bcrypt.MinCost, AuthGuest: "read"}).Handler()
		for _, step := range []struct {
			method, target, body string
			status               int
		}{
			{"PUT", "/v2/auth/users/root", `{"user":"root","password":"s3cret"}`, 201},
			{"PUT", "/v2/auth/users/a:b", `{"user":"a:b","password":"s3cret"}`, 201},
			{"PUT", "/v2/auth/users/c", "{\"user\":\"c\",\"password\":\"s3cret\xe9\"}", 400},
			{"PUT", "/v2/auth/users/a:b", `{"user":"a:b","grant":["root"]}`, 200},
			{"PUT", "/v2/auth/roles/r", `{"role":"r","permissions":{"kv":{"read":["/a/*/b"]}}}`, 201},
			{"PUT", "/v2/auth/roles/r", `{"role":"r","grant":{"kv":{"write":["/w"]}},"revoke":{"kv":{"read":["/a/*/b"]}}}`, 200},
			{"PUT", "/v2/members/abc", `{"peerURLs":["http://127.0.0.1:1"]}`, 404},
			{"PUT", "/v2/auth/enable", "", 200},
		} {
			if w := direct(h, step.method, step.target, step.body, "CN: ops", "Content-Type: application/json"); w.Code != step.status {
				t.Errorf("%s %s: %d %s", step.method, step.target, w.Code, w.Body)
			}
		}
		trail.Close()
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		changes := []string{
			`"certificate":"CN=ops"`, `{"op":"putUser","name":"root","newPassword":true}`, `{"op":"updateUser","name":"a:b","grantRoles":["root"]}`,
			`{"op":"updateRole","name":"r","grantWrite":["/w"],"revokeRead":["/a/*/b"]}`, `{"op":"enable","grantRead":["/*"]}`,
		}
		expectInRecord(t, "the audit log", string(text), append(changes, `{"op":"updateMember","name":"abc","peerURLs":["http://127.0.0.1:1"]},"outcome":"refused"`)...)
		expectInRecord(t, "the log", log.String(), append(changes, "has a colon", "is not a wildcard", "read every key")...)
	})
}

func TestRejectedLoginsAreLogged(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		b := clustertest.Start(t, clustertest.Options{}).Nodes[0]
		apitest.EnableAuth(t, b)
		var log bytes.Buffer
		h := newServer(t, b, httpapi.Config{Logger: zerolog.New(zerolog.SyncWriter(&log)), BcryptCost: bcrypt.MinCost}).Handler()
		for range 100 {
			direct(h, "GET", "/v2/keys/a", "", apitest.Basic("s3cret:root"))
		}
		direct(h, "GET", "/v2/keys/a", "", apitest.Basic("root:s3cret"), "X-Forwarded-For: 192.0.2.7")
		expectInRecord(t, "the log", log.String(), `"user":"","attempts":1,`, `"forwardedFor":"192.0.2.7","user":"root","attempts":1,`)
		if lines := strings.Count(log.String(), "wrong user or password"); lines > 15 {
			t.Errorf("%d lines for two causes", lines)
		}
		var guesses sync.WaitGroup
		for i := range 100 {
			guesses.Go(func() { direct(h, "GET", "/v2/keys/a", "", apitest.Basic(fmt.Sprint("root:s3cret", i))) })
		}
		guesses.Wait()
		expectInRecord(t, "the log", log.String(), "too many wrong passwords")
	})
}
