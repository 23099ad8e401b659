package httpapi_test

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// TestStarting sends requests before and after Start, over one connection.
func TestStarting(t *testing.T) {
	m := newMember(t)
	s := httpapi.NewStartingServer(httpapi.Config{})
	s.Waiting("it waits for infra2")
	address := apitest.Run(t, s)
	c, err := apitest.Dial(t, address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.HangUp()
	ask := func(method, path, form string) (*http.Response, string) {
		t.Helper()
		resp, err := c.Do(method, path, form, []string{"User-Agent: Go-http-client/1.1"})
		if err != nil {
			t.Fatalf("%s %s: %v", method, path, err)
		}
		body, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		return resp, string(body)
	}
	for _, method := range []string{"GET", "HEAD"} {
		if resp, _ := ask(method, "/livez", ""); resp.StatusCode != http.StatusOK {
			t.Errorf("%s /livez: %s", method, resp.Status)
		}
	}
	for _, r := range [][3]string{
		{"GET", "/v2/keys/a"}, {"PUT", "/v2/keys/a", "value=1"}, {"DELETE", "/v2/keys/a"}, {"GET", "/v2/keys/a?wait=true"}, {"GET", "/v2/members"},
		{"GET", "/health"}, {"GET", "/nowhere"},
	} {
		resp, body := ask(r[0], r[1], r[2])
		var e struct {
			ErrorCode              int
			Message, Cause, Health string
		}
		if err := json.Unmarshal([]byte(body), &e); err != nil {
			t.Fatalf("%v: %v in %s", r, err, body)
		}
		if resp.StatusCode != http.StatusServiceUnavailable || resp.Header.Get("Retry-After") == "" || e.ErrorCode != 300 ||
			!strings.HasSuffix(e.Cause, "it waits for infra2") || (e.Health == "false") != (r[1] == "/health") {
			t.Errorf("%v: %s %v %s", r, resp.Status, resp.Header, body)
		}
	}
	if resp, body := ask("HEAD", "/v2/keys/a", ""); resp.StatusCode != http.StatusServiceUnavailable || body != "" {
		t.Errorf("HEAD: %s %q", resp.Status, body)
	}
	const unready = `{"status":"failed","reasons":["the member has not started yet: it waits for infra2"]}` + "\n"
	if resp, body := ask("GET", "/readyz", ""); resp.StatusCode != http.StatusServiceUnavailable || body != unready {
		t.Errorf("/readyz: %s %s", resp.Status, body)
	}
	s.Start(m)
	if resp, body := ask("PUT", "/v2/keys/a", "value=1"); resp.StatusCode != http.StatusCreated {
		t.Errorf("after the start: %s %s", resp.Status, body)
	}
	if resp, body := ask("GET", "/v2/keys/a?wait=true&waitIndex=4", ""); !strings.Contains(body, `"value":"1"`) {
		t.Errorf("a watch after the start: %s %s", resp.Status, body)
	}
}

func TestKeyedMemberOfOpenClusterGivesNoBackup(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		apitest.AwaitV3(t, c.Nodes[0])
		c.Stop(1)
		c.Stop(0)
		server, config := httpapi.NewStartingServer(httpapi.Config{ClusterKey: true, BcryptCost: bcrypt.MinCost}), *c.Config(0)
		config.Opened, config.RequireAuth = server.Opened, true
		address := apitest.Run(t, server)
		ctx, stop := context.WithCancel(t.Context())
		var opening sync.WaitGroup
		defer opening.Wait()
		defer stop()
		opening.Go(func() { _, _ = cluster.Open(ctx, config) }) // it waits for a quorum
		time.Sleep(time.Second)
		apitest.Expect(t, address, "GET /v2/backup?stale=true", "", 401, "")
		apitest.Expect(t, address, "GET /v2/backup?stale=true", "", 401, "", apitest.Basic("root:"))
		if _, _, err := (backupClient{apitest.DialGRPC(t, address), address}).snapshot(""); err == nil || !strings.Contains(err.Error(), "user name is empty") {
			t.Errorf("a snapshot without a user: %v", err)
		}
	})
}
