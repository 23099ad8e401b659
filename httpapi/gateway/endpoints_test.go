package gateway

import (
	"net/url"
	"slices"
	"testing"
	"time"
)

var a, b, c, d = parse("http://a:1"), parse("http://b:1"), parse("http://c:1"), parse("http://d:1")

func expectOrder(t *testing.T, l *endpointList, want ...url.URL) {
	t.Helper()
	if got := l.candidates(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", urlStrings(got), urlStrings(want))
	}
}

// An endpoint that fails moves to the end.
func TestEndpointOrder(t *testing.T) {
	l := &endpointList{backoff: time.Hour, entries: []endpoint{{url: a}, {url: b}, {url: c}}}
	expectOrder(t, l, a, b, c)
	l.fail(a)
	expectOrder(t, l, b, c, a)
	l.fail(a) // already last
	l.fail(d) // unknown
	expectOrder(t, l, b, c, a)
	l.fail(b)
	expectOrder(t, l, c, a, b)
	l.entries = append(l.entries, endpoint{url: d})
	expectOrder(t, l, c, d, a, b) // a new endpoint precedes those in backoff
	l.fail(c)
	l.fail(d)
	expectOrder(t, l, a, b, c, d)
	l.fail(a) // a failure during backoff changes nothing
	expectOrder(t, l, a, b, c, d)

	l.backoff = 0 // time has passed
	l.fail(a)
	expectOrder(t, l, b, c, d, a)
}

// An update keeps the order of the remaining endpoints.
func TestUpdate(t *testing.T) {
	l := &endpointList{backoff: time.Hour, entries: []endpoint{{url: a}, {url: b}, {url: c}}}
	if l.update([]url.URL{c, a, b}) {
		t.Error("nothing has changed")
	}
	if !l.update([]url.URL{c, a}) {
		t.Error("one less is a change")
	}
	expectOrder(t, l, a, c)
	if !l.update([]url.URL{d, a}) {
		t.Error("another one is a change")
	}
	l.fail(d)
	expectOrder(t, l, a, d)
}

// Gateways spread evenly over the members.
func TestSpread(t *testing.T) {
	first := map[url.URL]int{}
	for range 300 {
		l := &endpointList{}
		l.update([]url.URL{a, b, c})
		first[l.candidates()[0]]++
	}
	for _, u := range []url.URL{a, b, c} {
		if first[u] < 50 {
			t.Errorf("%s is first in %d of 300", u.String(), first[u])
		}
	}
}
