package gateway

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// startPeer starts a fake peer port that serves the content of list at /members.
func startPeer(t *testing.T, list *atomic.Value) *backend {
	t.Helper()
	return startBackend(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/members" {
			http.NotFound(w, r)
			return
		}
		fmt.Fprint(w, list.Load())
	})
}

// memberJSON is a member as the peer port shows it.
func memberJSON(peer, client string) string {
	clients := ""
	if client != "" {
		clients = `,"name":"m","clientURLs":["` + client + `"]`
	}
	return fmt.Sprintf(`{"id":10276657743932975437,"peerURLs":[%q]%s}`, peer, clients)
}

func (g *Gateway) has(clients ...string) func() bool {
	return func() bool {
		got := urlStrings(g.endpoints.candidates())
		slices.Sort(got)
		return slices.Equal(got, slices.Sorted(slices.Values(clients)))
	}
}

// TestFollow changes the member list while a gateway polls it.
func TestFollow(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		var list atomic.Value
		list.Store("[]")
		peer := startPeer(t, &list)
		file := filepath.Join(t.TempDir(), "new", "proxy", "cluster")
		g, _ := startGateway(t, Config{File: file, Refresh: 10 * time.Millisecond})
		g.Follow([]string{unreachableURL(t), peer.URL})

		asked := peer.asked.Load()
		for _, nothing := range []string{"[]", "nonsense", `{"a":1}`, "[" + memberJSON(peer.URL, "") + "]", `[{"clientURLs":["http://x:1"]}]`, "[" + memberJSON(peer.URL, "unix://") + "]"} {
			list.Store(nothing)
			asked = peer.asked.Load()
			poll.Until(t, "a look at "+nothing, func() bool { return peer.asked.Load() > asked+1 })
			if !g.endpoints.empty() {
				t.Fatalf("%s gave %v", nothing, urlStrings(g.endpoints.candidates()))
			}
		}
		if _, err := os.Stat(file); !os.IsNotExist(err) {
			t.Errorf("the file is there before a member is: %v", err)
		}

		list.Store("[" + memberJSON(peer.URL, "http://a:1") + "," + memberJSON("http://localhost:1", "http://b:1/") + "," + memberJSON("http://localhost:2", "") + "]")
		poll.Until(t, "two members", g.has("http://a:1", "http://b:1"))
		list.Store("[" + memberJSON(peer.URL, "http://a:1") + "," + memberJSON("http://localhost:2", "http://c:1") + "]")
		poll.Until(t, "other two members", g.has("http://a:1", "http://c:1"))
		want := []string{peer.URL, "http://localhost:2"}
		poll.Until(t, "the file", func() bool {
			got, _, err := SavedPeers(file)
			return err == nil && slices.Equal(got, want)
		})
		if info, err := os.Stat(filepath.Dir(file)); err != nil || info.Mode().Perm() != 0o700 {
			t.Errorf("the directory: %v, %v", info.Mode(), err)
		}

		// The endpoints stay when polls fail.
		list.Store("nonsense")
		asked = peer.asked.Load()
		poll.Until(t, "a look", func() bool { return peer.asked.Load() > asked+1 })
		if !g.has("http://a:1", "http://c:1")() {
			t.Errorf("got %v", urlStrings(g.endpoints.candidates()))
		}
	})
}

// A failed request triggers a poll of the member list, long before the next is due.
func TestRefreshAfterFailure(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		var list atomic.Value
		old := unreachableURL(t)
		list.Store("[" + memberJSON("http://p:1", old) + "]")
		peer := startPeer(t, &list)
		list.Store("[" + memberJSON(peer.URL, old) + "]")
		member := startBackend(t, echo)
		g, base := startGateway(t, Config{Refresh: time.Hour})
		g.Follow([]string{peer.URL})
		poll.Until(t, "the old member", g.has(old))
		list.Store("[" + memberJSON(peer.URL, member.URL) + "]")
		if status, _ := send(t, newRequest(t, "GET", base+"/v2/keys/a", "")); status != http.StatusBadGateway {
			t.Errorf("got %d", status)
		}
		poll.Until(t, "the new member", g.has(member.URL))
	})
}

// The gateway polls again soon if a member has not started yet.
func TestUnstarted(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		var list atomic.Value
		list.Store("[]")
		peer := startPeer(t, &list)
		list.Store("[" + memberJSON(peer.URL, "http://a:1") + "," + memberJSON("http://q:1", "") + "]")
		g, _ := startGateway(t, Config{Refresh: time.Hour})
		g.Follow([]string{peer.URL})
		poll.Until(t, "the first member", g.has("http://a:1"))
		list.Store("[" + memberJSON(peer.URL, "http://a:1") + "," + memberJSON("http://q:1", "http://b:1") + "]")
		poll.Until(t, "both members", g.has("http://a:1", "http://b:1"))
	})
}

func TestSavedPeers(t *testing.T) {
	dir := t.TempDir()
	if got, _, err := SavedPeers(filepath.Join(dir, "none")); got != nil || err != nil {
		t.Errorf("no file: %v, %v", got, err)
	}
	file := filepath.Join(dir, "cluster")
	for content, want := range map[string]string{
		`{"PeerURLs":["http://a:1","http://b:1"]}`: "http://a:1,http://b:1", // as etcd writes it
		`{"PeerURLs":null}`:                        "",
		"":                                         "error",
		"{":                                        "error",
	} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		got, _, err := SavedPeers(file)
		if want == "error" {
			if err == nil || !strings.Contains(err.Error(), "remove it") {
				t.Errorf("%q: %v", content, err)
			}
		} else if err != nil || strings.Join(got, ",") != want {
			t.Errorf("%q: %v, %v", content, got, err)
		}
	}
}

// A health check moves unhealthy members behind the healthy ones.
func TestHealth(t *testing.T) {
	health := func(status int) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/health" {
				w.WriteHeader(status)
			}
		}
	}
	unhealthy, dead, healthy := startBackend(t, health(503)), unreachableURL(t), startBackend(t, health(200))
	g, _ := startGateway(t, Config{}, unhealthy.URL, dead, healthy.URL)
	known := g.checkHealth(t.Context(), nil)
	expectOrder(t, g.endpoints, parse(healthy.URL), parse(unhealthy.URL), parse(dead))
	if known[parse(unhealthy.URL)].missed != 0 || known[parse(dead)].missed != 1 || known[parse(healthy.URL)].err != nil {
		t.Errorf("known: %v", known)
	}

	setEndpoints(g, dead, unhealthy.URL)
	g.checkHealth(t.Context(), nil) // without a healthy member the order stays
	expectOrder(t, g.endpoints, parse(dead), parse(unhealthy.URL))
}

// The alarm NOSPACE is the whole cluster's, and says nothing against one member.
func TestHealthOverlooksAlarm(t *testing.T) {
	member := startBackend(t, func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"health":"false","reason":"ALARM NOSPACE"}`, http.StatusServiceUnavailable)
	})
	g, _ := startGateway(t, Config{}, member.URL)
	if err := g.probe(t.Context(), parse(member.URL)); err != nil {
		t.Error(err)
	}
}
