package httpapi_test

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// readThrough returns the lines of a stream up to the first that contains text.
func readThrough(t *testing.T, r *bufio.Reader, text string) string {
	t.Helper()
	var all strings.Builder
	for {
		line, err := r.ReadString('\n')
		all.WriteString(line)
		if strings.Contains(line, text) {
			return all.String()
		}
		if err != nil {
			t.Fatalf("no %q in %q: %v", text, all.String(), err)
		}
	}
}

func TestEventPagesMissAndRepeatNothing(t *testing.T) {
	t.Parallel()
	apitest.OnGroups(t, func(t *testing.T, b httpapi.Backend, address string) {
		stream := apitest.OpenStream(t, address, "/v2/keys/?wait=true&recursive=true&hidden=true", apitest.AcceptEvents)
		var want, got []uint64
		var page pageBody
		for i := 0; i < 20 || len(got) < len(want); i++ {
			if i < 20 {
				apitest.SetKey(t, b, fmt.Sprintf("/d%d/_hidden", i), "v")
				want = append(want, apitest.SetKey(t, b, fmt.Sprintf("/d%d/k", i), "v"))
			}
			if i%4 == 0 {
				page, _ = getPage(t, address, fmt.Sprint("/v2/events?wait=true&limit=3&since=", page.Index+1))
				for _, e := range page.Events {
					got = append(got, e.Node.ModifiedIndex)
				}
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		if n := strings.Count(readThrough(t, stream, "/d19/k"), "event: set\n"); n != 40 {
			t.Errorf("the stream had %d events, want 40", n)
		}
	})
}

func TestWaitsEndWithTheWrite(t *testing.T) {
	t.Parallel()
	apitest.OnGroups(t, func(t *testing.T, b httpapi.Backend, address string) {
		next := apitest.SetKey(t, b, "/a", "old") + 1
		var waiting []*apitest.RawConn
		for _, target := range []string{"/v2/keys/a?minIndex=", "/v2/keys/a?wait=true&waitIndex=", "/v2/events?prefix=/a&wait=true&since="} {
			c := apitest.OpenConn(t, address)
			fmt.Fprintf(c, "GET %s%d&timeout=1m HTTP/1.1\r\nHost: witan\r\n\r\n", target, next)
			waiting = append(waiting, c)
		}
		poll.Until(t, "two watchers wait", func() bool { return b.Status().Watchers == 2 })
		apitest.SetKey(t, b, "/a", "new")
		for _, c := range waiting {
			readThrough(t, c.Reader, `"node":{"key":"/a","value":"new"`)
		}
	})
}

func TestServerSentEvents(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := newMember(t)
		address := apitest.Serve(t, m, httpapi.Config{})
		set(m, "/a/x", "1")
		set(m, "/a/y", "two\nlines")
		const target = "/v2/keys/a?wait=true&recursive=true&waitIndex=1&heartbeat=100ms"
		stream := apitest.OpenStream(t, address, target, apitest.AcceptEvents, "Last-Event-ID: 4")
		want := "retry: 1000\nid: 4\n\nid: 5\nevent: set\n" +
			`data: {"action":"set","node":{"key":"/a/y","value":"two\nlines","modifiedIndex":5,"createdIndex":5}}` + "\n\n: heartbeat\n"
		if got := readThrough(t, stream, "heartbeat"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		for range 1001 {
			set(m, "/other", "v")
		}
		readThrough(t, stream, "id: 1006") // a quiet key's stream keeps up with the history

		readThrough(t, apitest.OpenStream(t, address, target, apitest.AcceptEvents), `data: {"errorCode":401`)
		for _, cleared := range []string{"/v2/events?since=4", "/v2/keys/a?atIndex=4"} {
			if _, text := apitest.Request(t, address, "GET", cleared, ""); !strings.Contains(text, `"errorCode":401`) {
				t.Errorf("%s: %s", cleared, text)
			}
		}
		m.fail(cluster.ErrStopped)
		for _, unavailable := range []string{address, apitest.Run(t, httpapi.NewStartingServer(httpapi.Config{}))} {
			readThrough(t, apitest.OpenStream(t, unavailable, target, apitest.AcceptEvents), "retry: ")
		}
	})
}

func TestStreamHeartbeatAndEnd(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := newMember(t)
		s := httpapi.NewServer(m, httpapi.Config{})
		address := apitest.Run(t, s)
		const target = "/v2/keys/a?wait=true&stream=true"
		if rest, err := io.ReadAll(apitest.OpenStream(t, address, target+"&timeout=10ms")); err != nil || len(rest) > 0 {
			t.Errorf("after the timeout: %q, %v", rest, err)
		}
		stream := apitest.OpenStream(t, address, target+"&heartbeat=0.1&encoding=base64")
		if got := readThrough(t, stream, "\n"); got != "\n" {
			t.Errorf("got %q, want a heartbeat", got)
		}
		set(m, "/a", "\xff")
		readThrough(t, stream, `"value":"/w==","encoding":"base64"`)
		if err := s.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadAll(stream); err != nil || m.hub.Watchers() != 0 {
			t.Errorf("after Close: %v, %d watchers", err, m.hub.Watchers())
		}
	})
}

func TestWaitsEndWhenTheClientLeaves(t *testing.T) {
	t.Parallel()
	m := newMember(t)
	address := apitest.Serve(t, m, httpapi.Config{})
	for _, target := range []string{"/v2/events?", "/v2/keys/a?timeout=1h&", "/v2/keys/a?stream=true&hidden=true&"} {
		c := apitest.OpenConn(t, address)
		fmt.Fprintf(c, "GET %swait=true HTTP/1.1\r\nHost: witan\r\n\r\n", target)
		poll.Until(t, target+" waits", func() bool { return m.hub.Watchers() == 1 })
		c.HangUp()
		poll.Until(t, target+" has ended", func() bool { return m.hub.Watchers() == 0 })
	}
}

// A watch that its handler serves ends with its client, and loses no request that is sent behind it.
func TestUnparkedWatchEndsWithClient(t *testing.T) {
	m := newMember(t)
	c := apitest.OpenConn(t, apitest.Serve(t, m, httpapi.Config{}))
	const watch = "GET /v2/keys/a?wait=true&hidden=true HTTP/1.1\r\nHost: h\r\n\r\n"
	_, _ = io.WriteString(c, watch)
	for range 20 {
		resp, err := http.ReadResponse(c.Reader, nil)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.WriteString(c, watch)
		set(m, "/a", "1")
		if body, err := io.ReadAll(resp.Body); !strings.Contains(string(body), `"set"`) {
			t.Fatalf("got %q, %v", body, err)
		}
	}
	if _, err := http.ReadResponse(c.Reader, nil); err != nil {
		t.Fatal(err)
	}
	c.HangUp()
	poll.Until(t, "the watch has ended", func() bool { return m.hub.Watchers() == 0 })
}
