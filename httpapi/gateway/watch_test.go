package gateway

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// TestWatch reads a watch through the gateway while its member sends.
func TestWatch(t *testing.T) {
	pieces := make(chan string)
	member := startBackend(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/health" {
			return // a health check must not consume pieces
		}
		w.Header().Set("X-Etcd-Index", "5")
		client := http.NewResponseController(w)
		_ = client.Flush()
		for piece := range pieces {
			if piece == "die" {
				panic(http.ErrAbortHandler)
			}
			fmt.Fprint(w, piece)
			_ = client.Flush()
		}
	})
	_, base := startGateway(t, Config{}, member.URL)
	for _, tc := range []struct {
		name, query string
		pieces      []string
		whole       bool
	}{
		{"nothing happens and the member goes", "?wait=true", nil, true},
		{"the member goes between events", "?wait=1&stream=true", []string{"{\"a\":1}\n", "{\"a\":2}\n"}, true},
		{"the member goes within an event", "?wait=true&stream=true", []string{"{\"a\":1}\n", "{\"a\""}, false},
		{"the member goes within a listing", "?recursive=true", nil, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			// The header arrives before any event.
			resp, err := clientOf(t).Do(newRequest(t, "GET", base+"/v2/keys/a"+tc.query, ""))
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = resp.Body.Close() }()
			if resp.StatusCode != http.StatusOK || resp.Header.Get("X-Etcd-Index") != "5" {
				t.Errorf("head: %v", resp)
			}
			r := bufio.NewReader(resp.Body)
			for _, piece := range tc.pieces {
				pieces <- piece
				got := make([]byte, len(piece))
				if _, err := io.ReadFull(r, got); err != nil || string(got) != piece {
					t.Fatalf("got %q, %v, want %q", got, err, piece)
				}
			}
			pieces <- "die"
			rest, err := io.ReadAll(r)
			if len(rest) > 0 || tc.whole != (err == nil) || err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Errorf("the end: %q, %v", rest, err)
			}
		})
	}
}

// When the client of a watch leaves, the request to the member is canceled.
func TestClientGone(t *testing.T) {
	for _, headFirst := range []bool{true, false} {
		ended := make(chan struct{})
		member := startBackend(t, func(w http.ResponseWriter, r *http.Request) {
			if headFirst {
				_ = http.NewResponseController(w).Flush()
			}
			<-r.Context().Done()
			close(ended)
		})
		other := startBackend(t, echo)
		g, base := startGateway(t, Config{}, member.URL, other.URL)
		ctx, gone := context.WithCancel(t.Context())
		req := newRequest(t, "GET", base+"/v2/keys/a?wait=true", "").WithContext(ctx)
		done := make(chan struct{})
		go func() {
			defer close(done)
			if resp, err := clientOf(t).Do(req); err == nil {
				_, _ = io.Copy(io.Discard, resp.Body)
				_ = resp.Body.Close()
			}
		}()
		poll.Until(t, "the watch arrives", func() bool { return member.asked.Load() > 0 })
		gone()
		<-done
		<-ended
		if u := g.endpoints.candidates()[0].String(); u != member.URL || other.asked.Load() != 0 {
			t.Errorf("the member was blamed for a client that went")
		}
	}
}

func TestIsWatch(t *testing.T) {
	for target, want := range map[string]bool{
		"GET /v2/keys/a?wait=true":          true,
		"GET /v2/keys/a?wait=1&waitIndex=3": true,
		"GET /v2/keys/a?wait=false":         false,
		"GET /v2/keys/a?wait=x":             false,
		"GET /v2/keys/a":                    false,
		"GET /v2/keys/a?y=%zz&wait=true":    true,
		"PUT /v2/keys/a?wait=true":          false,

		"GET /v2/keys/a?wait=true&quorum=true": false,
		"GET /v2/events?wait=true&quorum=true": true,
		"GET //v2/./events?wait=true":          true,
		"GET /v2/keys/../../a?wait=true":       true,
		"GET /v2/backup?wait=true":             false,
	} {
		if got := httpserver.IsWatch(newRequest(t, target[:3], "http://x"+target[4:], "")); got != want {
			t.Errorf("%s: %t", target, got)
		}
	}
}

// startHungBackend starts a member that keeps its connections open and never responds, even to
// health checks. A watch first gets its header and the given events.
func startHungBackend(t *testing.T, events string) *backend {
	t.Helper()
	return startBackend(t, func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if httpserver.IsWatch(r) {
			w.Header().Set("X-Etcd-Index", "5")
			fmt.Fprint(w, events)
			_ = http.NewResponseController(w).Flush()
		}
		<-r.Context().Done()
	})
}

// TestHungMember has requests in flight to a member that hangs, while another is healthy. The test
// drives the health checks.
func TestHungMember(t *testing.T) {
	t.Parallel()
	const event, next = `{"action":"set","node":{"key":"/a","value":"\"modifiedIndex\":99","modifiedIndex":7,"createdIndex":6}}` + "\n", `{"next":1}` + "\n"
	for _, tc := range []struct {
		name, method, query string
		events              string // that the hung member has sent
		status              int
		body                string // or a part of it
		asked               string // the query that the other member got
	}{
		{"read", "GET", "", "", 200, next, ""},
		{"head", "HEAD", "", "", 200, "", ""},
		{"write", "PUT", "", "", 502, "may have been done or not", "none"},
		{"create", "POST", "", "", 502, "may have been done or not", "none"},
		{"long poll", "GET", "wait=true", "", 200, next, "waitIndex=6&wait=true"},
		{"long poll from an index", "GET", "wait=true&waitIndex=3", "", 200, next, "waitIndex=3&wait=true&waitIndex=3"},
		{"long poll that was answered", "GET", "wait=true", event, 200, event, "none"},
		{"stream", "GET", "wait=true&stream=true", event, 200, event + next, "waitIndex=8&wait=true&stream=true"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				asked := make(chan string, 10)
				healthy := startBackend(t, func(w http.ResponseWriter, r *http.Request) {
					if r.URL.Path != "/health" {
						asked <- r.URL.RawQuery
					}
					fmt.Fprint(w, next)
				})
				hung := startHungBackend(t, tc.events)
				g, base := startGateway(t, Config{healthTimeout: time.Second}, hung.URL, healthy.URL)
				type reply struct {
					status int
					body   string
				}
				got, begun := make(chan reply, 1), make(chan struct{})
				go func() {
					resp, err := clientOf(t).Do(newRequest(t, tc.method, base+"/v2/keys/a?"+tc.query, ""))
					if err != nil {
						close(begun)
						got <- reply{body: err.Error()}
						return
					}
					defer resp.Body.Close()
					in := bufio.NewReader(resp.Body)
					_, _ = in.Peek(len(tc.events))
					close(begun)
					body, err := io.ReadAll(in)
					if err != nil {
						t.Error(err)
					}
					got <- reply{resp.StatusCode, string(body)}
				}()
				poll.Until(t, "the request arrives", func() bool { return hung.asked.Load() > 0 })
				if tc.query != "" {
					<-begun // a watch must not be aborted before its header and events have passed
				}
				var known map[url.URL]healthState
				poll.Until(t, "the request is answered", func() bool {
					known = g.checkHealth(t.Context(), known)
					return len(got) > 0
				})
				r := <-got
				if r.status != tc.status || !strings.Contains(r.body, tc.body) {
					t.Errorf("got %d %q, want %d %q", r.status, r.body, tc.status, tc.body)
				}
				query := "none"
				select {
				case query = <-asked:
				default:
				}
				if query != tc.asked {
					t.Errorf("the other member was asked for %q, want %q", query, tc.asked)
				}
			})
		})
	}
}

// TestEventScanner cuts events in pieces of every size.
func TestEventScanner(t *testing.T) {
	text := `{"action":"set","node":{"key":"/\"modifiedIndex\":1","value":"modifiedIndex","modifiedIndex":70,"createdIndex":6},"prevNode":{"modifiedIndex":6}}` + "\n" +
		`{"action":"delete","node":{"key":"/a","modifiedIndex":81,"createdIndex":6}}` + "\n" + `{"action"`
	for size := 1; size <= len(text); size++ {
		var s eventScanner
		var found []uint64
		for rest := text; rest != ""; {
			n := min(size, len(rest))
			if last := s.scan([]byte(rest[:n])); last > 0 {
				found = append(found, last)
			}
			rest = rest[n:]
		}
		if len(found) == 0 || found[len(found)-1] != 81 || !s.inEvent {
			t.Errorf("in pieces of %d: %v", size, found)
		}
	}
}
