package httpapi_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// settingsPoll reads /app, expects a text, and returns the target that waits for other settings.
func settingsPoll(t *testing.T, address, want string, headers ...string) string {
	t.Helper()
	h, body := apitest.Expect(t, address, "GET /v2/settings/app", "", 200, want, headers...)
	var s struct{ View string }
	if err := json.Unmarshal([]byte(body), &s); err != nil || h.Get("Cache-Control") != "no-store" {
		t.Fatal(h, err)
	}
	return "/v2/settings/app?wait=true&view=" + s.View
}

// beginPoll sends a GET in simulated time and lets it arrive. The result waits for the response and checks it.
func beginPoll(t *testing.T, address, target string, headers ...string) (expect func(status int, text string)) {
	c := apitest.OpenConn(t, address)
	fmt.Fprintf(c, "GET %s HTTP/1.1\r\n%s\r\n\r\n", target, strings.Join(append(headers, "Host: witan"), "\r\n"))
	time.Sleep(10 * time.Millisecond)
	return func(status int, text string) {
		t.Helper()
		resp, err := http.ReadResponse(c.Reader, nil)
		if err != nil {
			t.Fatalf("%s: %v", target, err)
		}
		if body, err := io.ReadAll(resp.Body); err != nil || resp.StatusCode != status || !strings.Contains(string(body), text) {
			t.Fatalf("%s: got %s %.300s (%v), want %d with %s", target, resp.Status, body, err, status, text)
		}
	}
}

// batchOfSets returns a batch that sets n keys in a directory.
func batchOfSets(dir string, n int, value string) store.Command {
	batch := store.Command{Op: store.OpBatch}
	for i := range n {
		batch.Batch = append(batch.Batch, store.Command{Op: store.OpSet, Key: store.ParseKey(fmt.Sprint(dir, "/", i)), Value: value})
	}
	return batch
}

func TestSettings(t *testing.T) {
	t.Parallel()
	onGroups(t, func(t *testing.T, b httpapi.Backend, address string) {
		missing := settingsPoll(t, address, `"exists":false,"values":{}}`)
		expect := beginPoll(t, address, missing)
		setKey(t, b, "/app/_hidden", "h")
		expect(200, `"exists":true,"values":{}}`)

		setKey(t, b, "/app/db/host", "a")
		first := settingsPoll(t, address, `"values":{"db/host":"a"}}`)
		setKey(t, b, "/app/db/host", "b")
		setKey(t, b, "/app/db/host", "a")
		expect = beginPoll(t, address, first)
		for _, same := range []string{"db/host?value=a&ttl=9", "db/host?refresh=true&ttl=3", "_hidden?value=i", "empty?dir=true"} {
			apitest.Request(t, address, "PUT", "/v2/keys/app/"+same, "")
		}
		beginPoll(t, address, first+"&timeout=1s")(200, `"db/host":"a"`)
		expect(200, `"exists":true,"values":{}}`) // by the expiry, and no sooner

		setKey(t, b, "/app/\xff", "v")
		setKey(t, b, "/app/k", "\xfe")
		expect = beginPoll(t, address, settingsPoll(t, address, `"values":{},"base64":{"aw==":"/g==","/w==":"dg=="}}`))
		apitest.Expect(t, address, "GET /v2/settings/app/?hidden=true&wait=true", "", 200, `"values":{"_hidden":"i"}`)
		apitest.Expect(t, address, "GET /v2/settings/app/k", "", 400, `"errorCode":104`)
		apitest.Expect(t, address, "GET /v2/settings/app/k/below", "", 200, `"exists":false`)
		apitest.Expect(t, address, "GET /v2/settings/app?waitIndex=4", "", 400, "does not apply")
		if root := beginPoll(t, address, "/v2/settings/?hidden=true"); len(b.Status().Groups) == 1 {
			root(200, `{"app/_hidden":"i"}`)
		} else {
			root(400, "name a directory")
		}
		apitest.Expect(t, address, "DELETE /v2/keys/app?recursive=true", "", 200, "")
		expect(200, `"exists":false`)

		app, root := apitest.Basic("app:pw"), apitest.Basic("root:pw")
		apitest.AddUser(t, b, "app", "/app/*", "")
		guest := beginPoll(t, address, missing)
		apitest.EnableAuth(t, b)
		guest(401, "")
		settingsPoll(t, address, "", app)
		revoked, allowed := beginPoll(t, address, missing, app), beginPoll(t, address, missing, root)
		apitest.ChangeAuth(t, b, v2auth.Command{Op: v2auth.OpDeleteRole, Name: "app"})
		revoked(401, "")
		setKey(t, b, "/app/k", "secret")
		allowed(200, "secret")
	})
}

// listingCounter counts the reads from which settings are encoded.
type listingCounter struct {
	*member
	reads atomic.Int64
}

func (c *listingCounter) Get(ctx context.Context, r cluster.Read) (cluster.Answer, error) {
	if !r.Quorum {
		c.reads.Add(1)
	}
	return c.member.Get(ctx, r)
}

func TestSettingsAreShared(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := newMember(t)
		counter := &listingCounter{member: m}
		s, address := serveWith(t, counter, time.Hour)
		set(m, "/app/large", strings.Repeat("x", 100<<10))
		target := settingsPoll(t, address, "xxx")
		var waiters []func(int, string)
		for range 20 {
			set(m, "/other", "v")
			waiters = append(waiters, beginPoll(t, address, target))
		}
		if reads, watchers := counter.reads.Swap(0), m.hub.Watchers(); reads > 2 || watchers != 1 {
			t.Errorf("20 waiters took %d reads and %d watchers", reads, watchers)
		}
		for range 100 {
			set(m, "/app/_busy", "v")
			time.Sleep(time.Millisecond)
		}
		time.Sleep(2 * time.Second)
		if reads := counter.reads.Swap(0); reads > 4 || s.MemoryUsed() != 0 {
			t.Errorf("100 changes took %d reads, and idle waiters hold %d bytes", reads, s.MemoryUsed())
		}
		m.apply(batchOfSets("/app", 3, "v"))
		for _, expect := range waiters {
			expect(200, `{"0":"v","1":"v","2":"v",`)
		}
		synctest.Wait()
		if reads := counter.reads.Load(); reads != 1 || m.hub.Watchers() != 0 || s.MemoryUsed() != 0 {
			t.Errorf("a batch took %d reads, and left %d watchers and %d bytes", reads, m.hub.Watchers(), s.MemoryUsed())
		}

		// A snapshot is in the store before the watchers hear of it.
		expect := beginPoll(t, address, settingsPoll(t, address, ""))
		m.raftIndex++
		m.st.Apply(m.raftIndex, new(batchOfSets("/app", 1, "installed")))
		target = settingsPoll(t, address, "installed")
		m.hub.Skip(m.st.Frontier())
		expect(200, "installed")

		leaving := apitest.OpenConn(t, address)
		fmt.Fprintf(leaving, "GET %s HTTP/1.1\r\nHost: witan\r\n\r\n", target)
		time.Sleep(time.Second)
		leaving.HangUp()
		time.Sleep(10 * time.Millisecond)
		if m.hub.Watchers() != 0 {
			t.Error("a client that has left still has a watcher")
		}

		expect = beginPoll(t, address, target)
		apitest.CloseServer(t, s)
		expect(503, "stopping")
	})
}

// This member does not tell waiters of changed users, so only the check before the response can reject them.
func TestSettingsCheckPermissionsLast(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := newMember(t)
		address := apitest.Serve(t, m, httpapi.Config{})
		expect := beginPoll(t, address, settingsPoll(t, address, ""))
		apitest.EnableAuth(t, m)
		set(m, "/app/k", "secret")
		expect(401, "")
	})
}

func TestSettingsLimits(t *testing.T) {
	t.Parallel()
	m := newMember(t)
	_, address := serveWith(t, m, time.Hour)
	for i := range 10 {
		m.apply(batchOfSets(fmt.Sprint("/many/", i), 999, ""))
	}
	apitest.Expect(t, address, "GET /v2/settings/many", "", 200, `"9/998":""`)
	set(m, "/many/more", "")
	apitest.Expect(t, address, "GET /v2/settings/many", "", 413, "more than 10000 keys")
	set(m, "/large/a/k", strings.Repeat("x", 1<<20))
	set(m, "/large/b/k", strings.Repeat("x", 1<<20))
	apitest.Expect(t, address, "GET /v2/settings/large", "", 413, "2 MiB")
	apitest.Expect(t, address, "GET /v2/settings/large", "", 413, `"message":"Directory too large"`)
}

func TestLargeSettingsAreRejectedWhenTheLineStandsStill(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s, address := serveWith(t, apitest.V3Node(t), time.Hour)
		apitest.Expect(t, address, "PUT /v2/keys/large/k?value="+strings.Repeat("x", 99_000), "", 201, "")
		apitest.Expect(t, address, "PUT /v2/keys/small/k?value=x", "", 201, "")
		defer s.HoldMemory()()
		apitest.Expect(t, address, "GET /v2/settings/large", "", 503, "holds as much")
		apitest.Expect(t, address, "GET /v2/settings/small", "", 200, "")
	})
}
