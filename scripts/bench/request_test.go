package main

import (
	"bufio"
	"bytes"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// TestRequest parses an encoded request with net/http, after its numbers were changed in place.
func TestRequest(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	addr := server.Listener.Addr().String()
	c, err := dial(t.Context(), addr)
	if err != nil {
		t.Fatal(err)
	}
	defer clients{c}.close()
	r := put("/{c}"+keyPath+"?waitIndex={i}").requestOn(c.conn, 5)
	r.setIndex(98)
	r.setKey(999)
	r.setKey(1237)
	r.setIndex(77)
	got, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(r.bytes)))
	if err != nil {
		t.Fatal(err)
	}
	want := fmt.Sprintf("/v2/keys/%d/bench-7/key-000000001237?waitIndex=000000000077", c.conn.LocalAddr().(*net.TCPAddr).Port)
	if got.Method != http.MethodPut || got.RequestURI != want || got.Host != addr || len(got.PostFormValue("value")) != 5 {
		t.Errorf("got %q", r.bytes)
	}

	// A server that rejects must not look fast.
	if body, err := c.call(r); err == nil || string(body) != "404 page not found\n" {
		t.Errorf("a single request: %q, %v", body, err)
	}
	clients{c}.prepare([]requestTemplate{get(keyPath)}, 0, func(int) picker { return anyOf(1, 0) })
	if _, err := (clients{c}).run(t.Context(), time.Now()); err == nil || !strings.Contains(err.Error(), "status 404") {
		t.Errorf("a load: %v", err)
	}
}

func TestAllKeysArePicked(t *testing.T) {
	const keys = 1000
	pick, again := anyOf(keys, 3), anyOf(keys, 3)
	seen := make(map[uint64]bool)
	for range 20_000 {
		key, more := pick()
		if other, _ := again(); other != key || !more {
			t.Fatal("the same seed picks other keys")
		}
		if key < 1 || key > keys {
			t.Fatalf("key %d does not exist", key)
		}
		seen[key] = true
	}
	if len(seen) != keys {
		t.Errorf("%d different keys, want all %d", len(seen), keys)
	}
}

func TestCountUpIsShared(t *testing.T) {
	var last atomic.Uint64
	last.Store(10)
	a, b := countUp(&last, 13), countUp(&last, 13)
	for i, pick := range []picker{a, b, a} {
		if key, more := pick(); key != uint64(11+i) || !more {
			t.Errorf("pick %d: got %d, %v", i, key, more)
		}
	}
	if _, more := b(); more {
		t.Error("picked past the end")
	}
}
