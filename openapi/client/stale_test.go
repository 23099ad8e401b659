package client_test

import (
	"errors"
	"io"
	"net/http"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

func TestReadLeavesCutOffMember(t *testing.T) {
	t.Parallel()
	healthy, ctx := binaries.Start(t).URL, testContext(t)
	must(connect(t, healthy).Set(ctx, "/k", "new", nil))
	cutOff := serve(t, func(w http.ResponseWriter, r *http.Request) {
		body := `{"action":"get","node":{"key":"/k","value":"old"}}`
		if r.URL.Query().Get("maxStale") == "15s" {
			w.WriteHeader(http.StatusServiceUnavailable)
			body = `{"errorCode":300,"message":"Raft Internal Error","cause":"no quorum has confirmed this member's keys within maxStale (15s)"}`
		}
		_, _ = io.WriteString(w, body)
	})
	wantEqual(t, must(connect(t, cutOff, healthy).Get(ctx, "/k", nil)).Node.Value, "new")

	_, err := connect(t, cutOff, binaries.FreeAddr(t)).Get(ctx, "/k", nil)
	if _, stale := errors.AsType[*client.StaleError](err); !stale || !client.IsTemporary(err) {
		t.Errorf("got error %v, want a temporary StaleError", err)
	}

	lenient := must(client.New(client.Config{Endpoints: []string{cutOff, healthy}, AllowStale: true}))
	defer lenient.Close()
	wantEqual(t, must(lenient.Get(ctx, "/k", nil)).Node.Value, "old")
}

func TestMaxStaleOfEachConfig(t *testing.T) {
	t.Parallel()
	sent := make(chan string, 1)
	member := serve(t, func(w http.ResponseWriter, r *http.Request) {
		sent <- r.URL.Query().Get("maxStale")
		_, _ = io.WriteString(w, `{"action":"set","node":{"key":"/k","modifiedIndex":1}}`+"\n")
	})
	for _, tc := range []struct {
		config     client.Config
		read, wait string
	}{
		{client.Config{}, "15s", ""},
		{client.Config{AllowStale: true}, "0", "0"},
		{client.Config{ServerMaxStale: true}, "", ""},
		{client.Config{ServerMaxStale: true, AllowStale: true}, "0", "0"},
	} {
		tc.config.Endpoints = []string{member}
		c, ctx := must(client.New(tc.config)), testContext(t)
		must(c.Get(ctx, "/k", nil))
		wantEqual(t, <-sent, tc.read)
		must(c.Events(ctx, "/k", 1, nil))
		wantEqual(t, <-sent, tc.wait)
		for _, err := range c.Watch(ctx, "/k", &client.WatchOptions{Since: 1}) {
			wantEqual(t, err, nil)
			break
		}
		wantEqual(t, <-sent, tc.wait)
		c.Close()
	}
}
