package main

import (
	"net/http"
	"slices"
	"strings"
	"testing"
)

// statusFor returns the status of a GET that names a host, on a new connection.
func statusFor(t *testing.T, u, host string, http2 bool) int {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, u, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Host = host
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetHTTP1(!http2)
	transport.Protocols.SetUnencryptedHTTP2(http2)
	defer transport.CloseIdleConnections()
	resp, err := transport.RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	return resp.StatusCode
}

func TestLoopbackListenersRejectForeignHosts(t *testing.T) {
	client, peer, metrics := freeURL(t), freeURL(t), freeURL(t)
	startProcess(t, t.TempDir(), "--listen-client-urls", client, "--advertise-client-urls", client+",http://own.example:1",
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--listen-metrics-urls", metrics)
	gateway := startProcess(t, t.TempDir(), "--proxy=on", "--initial-cluster", "a="+peer, "--advertise-client-urls", "http://own.example:1")
	put(t, client, "/k", "v")
	const watch = "/v2/keys/k?wait=true&waitIndex=1" // package longpoll serves it without net/http
	for _, target := range []struct {
		url   string
		http2 bool
	}{
		{url: client + "/v2/keys/k"}, {url: client + "/v2/keys/k", http2: true}, {url: client + watch}, {url: client + "/ui/"},
		{url: peer + "/members"}, {url: metrics + "/metrics"}, {url: gateway.url + "/livez"},
	} {
		for host, want := range map[string]int{"page.example:2379": 421, "localhost:2379": 200, "own.example": 200} {
			if got := statusFor(t, target.url, host, target.http2); got != want {
				t.Errorf("%+v for %s: got %d, want %d", target, host, got, want)
			}
		}
	}
}

// A proxy on the same machine reaches such listeners at a loopback address, with its clients' host.
func TestListenersOnAllInterfacesObeyOnlyTheList(t *testing.T) {
	client, peer, metrics, dir := freeURL(t), freeURL(t), freeURL(t), t.TempDir()
	onAll := strings.NewReplacer("127.0.0.1", "0.0.0.0").Replace
	flags := []string{"--listen-client-urls", onAll(client), "--advertise-client-urls", client, "--listen-peer-urls", onAll(peer), "--listen-metrics-urls", onAll(metrics)}
	expect := func(u, host string, want int) {
		t.Helper()
		if got := statusFor(t, u+"/version", host, false); got != want {
			t.Errorf("%s for %s: got %d, want %d", u, host, got, want)
		}
	}
	p := startProcess(t, dir, slices.Concat(flags, []string{"--initial-advertise-peer-urls", "http://stored.example:1"})...)
	for _, u := range []string{client, peer, metrics} {
		expect(u, "other.example", 200)
	}
	p.Kill()

	startProcess(t, dir, slices.Concat(flags, []string{"--host-whitelist", "127.0.0.1,listed.example"})...)
	expect(client, "other.example", 421)
	expect(peer, "other.example", 421)
	expect(metrics, "other.example", 200)
	for _, host := range []string{"listed.example", "stored.example:1", "10.0.0.1"} {
		expect(peer, host, 200)
	}
}
