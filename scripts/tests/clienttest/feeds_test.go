//go:build e2e && linux

package clienttest

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// timedOut is the item that a command with "resume" prints for a read that has timed out.
const timedOut = "!WaitTimeout"

// wantBetweenTimeouts compares the next items of a command with "resume", and skips the timeouts between them.
func (c call) wantBetweenTimeouts(items ...string) call {
	c.p.t.Helper()
	for _, want := range items {
		var got string
		poll.Until(c.p.t, c.what+" delivers "+want, func() bool {
			c.result(&got)
			return got != timedOut
		})
		if got != want {
			c.p.t.Fatalf("%s: got %q, want %q", c.what, got, want)
		}
	}
	return c
}

// A loop gives its iterator a timeout in order to do something else now and then, and reads on.
func TestE2EIteratorsContinueAfterATimeout(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	inParallel(t, func(t *testing.T, l drivers.Language) {
		p := connect(t, l, s.urls()...)
		key := "/" + p.name
		resumed := args{"key": key, "name": p.name, "timeout": 0.2, "resume": true}
		events := p.do("watch", resumed).want("started", timedOut)
		messages := p.do("subscribe", resumed).want("started", timedOut)
		named := p.do("subscribe", merged(resumed, args{"subscriber": "billing"})).want("started", timedOut)
		leaders := p.do("observe", resumed).want("started", nil, timedOut)

		// The program is paused, so that these arrive between two reads, or after a read's time is up.
		p.pause()
		for _, value := range []string{"1", "2"} {
			s.put(t, key, value)
			s.request(t, "POST", "/v2/topics/"+p.name+"/messages", value)
		}
		s.request(t, "POST", "/v2/elections/"+p.name+"?ttl=600", "ada")
		s.outlast(t, 1)
		p.resume()

		events.wantBetweenTimeouts("set "+key+"=1", "set "+key+"=2").want(timedOut, timedOut)
		messages.wantBetweenTimeouts("1", "2").want(timedOut, timedOut)
		named.wantBetweenTimeouts("1", "2").want(timedOut, timedOut)
		leaders.wantBetweenTimeouts("ada").want(timedOut, timedOut)
		p.do("subscribe", args{"name": p.name, "subscriber": "billing", "timeout": 0.2}).want("started").fails("WaitTimeout")
	})
}

// The old position means nothing in the new cluster, so reading on would hide a gap.
func TestE2EIteratorsStayFailedAfterAReplacement(t *testing.T) {
	t.Parallel()
	first := newSite(t, procs.Config{Members: 1})
	second := newSite(t, procs.Config{Members: 1})
	for range 30 { // so that its index is the higher one
		second.put(t, "/app/k", "second")
	}
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		front := newProxy(t, first.last().Client)
		p := connect(t, l, front.URL)
		resumed := args{"key": "/app", "name": p.name, "timeout": 0.2, "resume": true}
		feeds := []call{
			p.do("watch", resumed).want("started"),
			p.do("subscribe", resumed).want("started"),
			p.do("observe", resumed).want("started", nil),
		}
		front.point(t, second.last().Client)
		for _, feed := range feeds {
			feed.wantBetweenTimeouts("!ClusterReplaced").want("!ClusterReplaced", nil)
		}
	})
}

func TestE2EWatchStaysFailedAfterAGap(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1, Extra: []string{"--event-history", "1000"}})
	ops := strings.Repeat(`{"op":"set","key":"/busy","value":"v"},`, 999)
	poll.Until(t, "the history has wrapped", func() bool {
		s.request(t, "POST", "/v2/batch", `{"ops":[`+ops+`{"op":"check","key":"/busy","prevExist":true}]}`)
		return strings.Contains(s.request(t, "GET", "/v2/events?since=6&limit=1", ""), `"errorCode":401`)
	})
	for _, p := range s.connectAll() {
		p.do("watch", args{"key": "/busy", "after": 5, "resume": true}).want("started", "!HistoryCleared", "!HistoryCleared", nil)
	}
}
