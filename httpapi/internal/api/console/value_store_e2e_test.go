//go:build e2e

package console_test

// This file reads and writes the keys of either API as another client, for the tests of the value panel.

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// valueStore is the keys of one API of a server.
type valueStore struct {
	t        *testing.T
	url, api string
}

// inBothAPIs runs a test for v2 and for v3, on one member.
func inBothAPIs(t *testing.T, test func(*testing.T, valueStore), flags ...string) {
	t.Parallel()
	m := binaries.Start(t, flags...)
	for _, api := range []string{"v2", "v3"} {
		t.Run(api, func(t *testing.T) { test(t, valueStore{t, m.URL, api}) })
	}
}

func escapeAll(text string) string {
	return strings.NewReplacer("+", "%20", ".", "%2E").Replace(url.QueryEscape(text))
}

// path returns the URL of a key, ready for more parameters.
func (s valueStore) path(key string) string {
	if s.api == "v2" {
		return s.url + "/v2/keys/" + escapeAll(key[1:]) + "?raw=true&"
	}
	return s.url + "/v3/keys/" + escapeAll(key) + "?"
}

// route returns the route of the console that shows a key.
func (s valueStore) route(key string) string {
	return "#/keys?api=" + s.api + "&key=" + escapeAll(key)
}

// open opens a page with a key, and returns it and its panel.
func (s valueStore) open(key string) (p, panel *page) {
	s.t.Helper()
	p = openPage(s.t, s.url, s.route(key))
	p.expectStatus(http.StatusNotFound)
	return p, p.within(".value-panel")
}

func (s valueStore) put(key, value string, query ...string) {
	s.t.Helper()
	send(s.t, http.MethodPut, s.path(key)+strings.Join(query, "&"), value)
}

func (s valueStore) delete(key string) {
	s.t.Helper()
	send(s.t, http.MethodDelete, strings.TrimSuffix(s.path(key), "raw=true&"), "")
}

// noKey is what get returns for a key that does not exist.
const noKey = "(no key)"

func (s valueStore) get(key string) string {
	s.t.Helper()
	resp, err := (&http.Client{Timeout: patience}).Get(s.path(key))
	if err != nil {
		s.t.Fatal(err)
	}
	defer resp.Body.Close()
	value, err := io.ReadAll(resp.Body)
	if resp.StatusCode == http.StatusNotFound {
		return noKey
	}
	if err != nil || resp.StatusCode != http.StatusOK {
		s.t.Fatalf("reading %q: %s %s %v", key, resp.Status, value, err)
	}
	return string(value)
}

// holds fails the test unless the key has the value now.
func (s valueStore) holds(key, want string) {
	s.t.Helper()
	if got := s.get(key); got != want {
		s.t.Fatalf("%q holds %.200q, want %.200q", key, got, want)
	}
}

// expiry returns the seconds that a key has left, or 0, and in v3 its lease.
func (s valueStore) expiry(key string) (ttl int, lease string) {
	s.t.Helper()
	var answer struct {
		Node struct{ TTL int }
		Kvs  []struct{ Lease string }
		TTL  int `json:",string"`
	}
	decode := func(text string) {
		if err := json.Unmarshal([]byte(text), &answer); err != nil {
			s.t.Fatal(err)
		}
	}
	if s.api == "v2" {
		decode(send(s.t, http.MethodGet, s.url+"/v2/keys"+key, ""))
		return answer.Node.TTL, ""
	}
	decode(send(s.t, http.MethodPost, s.url+"/v3/kv/range", fmt.Sprintf(`{"key":%q}`, base64.StdEncoding.EncodeToString([]byte(key)))))
	if lease = answer.Kvs[0].Lease; lease != "" {
		decode(send(s.t, http.MethodPost, s.url+"/v3/lease/timetolive", fmt.Sprintf(`{"ID":%q}`, lease)))
	}
	return answer.TTL, lease
}

// confirm clicks a button of the open dialog, and waits until the dialog is closed.
func (p *page) confirm(button string) {
	p.t.Helper()
	p.within("dialog").click(button)
	p.waitFor(`!document.querySelector("dialog")`)
}

// beforeWrite makes the page run a script once, just before it sends its next write of keys.
func (p *page) beforeWrite(script string) {
	p.t.Helper()
	p.eval(`{
		const real = fetch;
		window.fetch = async (url, options) => {
			if (/PUT|DELETE/.test(options.method) || /batch|txn/.test(url)) {
				window.fetch = real;
				`+script+`;
			}
			return real(url, options);
		};
	}`, nil)
}

// putScript returns JavaScript that writes a key.
func (s valueStore) putScript(key, value string) string {
	return fmt.Sprintf(`await fetch(%s, {method: "PUT", body: %s})`, quote(s.path(key)), quote(value))
}
