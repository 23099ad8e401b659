package main

import (
	"errors"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/freeport"
)

func TestListenSaysWhichAddressIsTaken(t *testing.T) {
	taken, err := listen(t.Context(), "listen-client-urls", []string{"http://127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = taken[0].Close() }()
	busy := "http://" + taken[0].Addr().String()

	free := freeURL(t)
	_, err = listen(t.Context(), "listen-client-urls", []string{free, busy})
	if !errors.Is(err, syscall.EADDRINUSE) || !strings.HasPrefix(err.Error(), "--listen-client-urls: "+busy+": ") {
		t.Fatalf("got %v", err)
	}
	again, err := listen(t.Context(), "listen-client-urls", []string{free})
	if err != nil {
		t.Fatalf("the first address was not given back: %v", err)
	}
	_ = again[0].Close()
}

// freeURL returns a URL nobody listens on at the moment.
func freeURL(t *testing.T) string {
	t.Helper()
	return "http://" + freeport.Address(t)
}

// TestChecksHaveTheirOwnAddress asks where --listen-metrics-urls says, which etcd
// set-ups have for their probes, at a member and at a gateway.
func TestChecksHaveTheirOwnAddress(t *testing.T) {
	at, atGateway, peers := freeURL(t), freeURL(t), freeURL(t)
	startProcess(t, t.TempDir(), "--listen-metrics-urls", at, "--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers)
	startProcess(t, t.TempDir(), "--proxy=on", "--initial-cluster", "default="+peers, "--listen-metrics-urls", atGateway)
	for _, u := range []string{at, atGateway} {
		eventually(t, "it answers", func() bool { body, ok := tryGet(t, u+"/livez"); return ok && strings.Contains(body, "ok") })
		if status, _ := get(t, u+"/v2/keys"); status != http.StatusNotFound {
			t.Errorf("%s/v2/keys: %d", u, status)
		}
	}
}
