package gateway

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// isOpenWatch reports whether resp is the response to a watch whose events are still
// to come. One that has a length, such as a page of /v2/events, is complete.
func isOpenWatch(req *http.Request, resp *http.Response) bool {
	return resp.StatusCode == http.StatusOK && resp.ContentLength < 0 && httpserver.IsWatch(req)
}

func isEventStream(resp *http.Response) bool {
	return strings.HasPrefix(resp.Header.Get("Content-Type"), httpserver.EventStreamType)
}

// maxFailovers limits the failovers of a watch between two events. After that the watch ends, and
// the client decides what to do.
const maxFailovers = 8

// watchBody is the response body of a watch. When its member fails, it resumes at the next index on
// another member, invisibly to the client. If that is impossible, the body ends cleanly, which
// makes clients watch again. Only a failure in the middle of an event is an error.
type watchBody struct {
	io.ReadCloser // the current member's response body

	forwarder *forwarder
	req       *http.Request
	member    url.URL
	stream    bool
	next      uint64 // the index at which to resume
	events    eventScanner
	failovers int // since the last event
}

func newWatchBody(f *forwarder, req *http.Request, resp *http.Response, member url.URL) *watchBody {
	b := &watchBody{ReadCloser: resp.Body, forwarder: f, req: req, member: member, stream: httpserver.BoolParameter(req, "stream")}
	given, _ := httpserver.Parameter(req.URL.RawQuery, "waitIndex")
	if b.next, _ = strconv.ParseUint(given, 10, 64); b.next == 0 {
		at, _ := strconv.ParseUint(resp.Header.Get("X-Etcd-Index"), 10, 64)
		b.next = at + 1
	}
	if isEventStream(resp) {
		b.stream, b.events.serverSent = true, true
		if last, err := strconv.ParseUint(req.Header.Get(httpserver.HeaderLastEventID), 10, 64); err == nil {
			b.next = last + 1
		}
	}
	return b
}

// Read implements io.Reader.
func (b *watchBody) Read(p []byte) (int, error) {
	for {
		n, err := b.ReadCloser.Read(p)
		if last := b.events.scan(p[:n]); last > 0 {
			b.next, b.failovers = last+1, 0
		}
		switch {
		case n > 0 && !errors.Is(err, io.EOF):
			return n, nil // the next Read returns the error again
		case err == nil || errors.Is(err, io.EOF) || b.events.inEvent:
			return n, err
		case !b.canFailOver(err) || !b.failOver(err):
			return 0, io.EOF
		}
	}
}

// canFailOver reports whether the watch should resume at another member after err.
func (b *watchBody) canFailOver(err error) bool {
	delivered := !b.stream && b.events.seen // the long poll has delivered its event
	timedOut := errors.Is(err, os.ErrDeadlineExceeded)
	return !delivered && !timedOut && b.req.Context().Err() == nil && b.failovers < maxFailovers
}

// failOver tries to resume the watch at another member, and reports whether it did.
func (b *watchBody) failOver(err error) bool {
	b.failovers++
	b.forwarder.markFailed(b.member, err)
	_ = b.ReadCloser.Close() // it has failed already
	b.ReadCloser = http.NoBody

	again := b.req.Clone(b.req.Context())
	again.URL.RawQuery = "waitIndex=" + strconv.FormatUint(b.next, 10) + "&" + b.req.URL.RawQuery // the first one counts
	again.Header.Del(httpserver.HeaderLastEventID)                                                // it would override waitIndex
	others := slices.DeleteFunc(b.forwarder.endpoints.candidates(), func(u url.URL) bool { return u == b.member })
	resp, member, err := b.forwarder.send(again, others)
	if err != nil {
		return false
	}
	if resp.StatusCode != http.StatusOK {
		_ = resp.Body.Close() // the client gets this error when it watches again
		return false
	}
	b.ReadCloser, b.member = resp.Body, member
	return true
}

// indexName precedes the index of an event. It cannot occur in a key or value, where the quotes
// would be escaped.
const indexName = `"modifiedIndex":`

// eventScanner extracts event indexes from the body of a watch, which may be split anywhere. Each
// event is one line, and its index is the first modifiedIndex in it.
type eventScanner struct {
	serverSent bool   // the body consists of server-sent events
	line       []byte // if serverSent, the start of the current line

	inEvent bool // an event has begun and not ended
	seen    bool // at least one event is complete

	matched int    // bytes of indexName matched so far
	found   bool   // index is complete
	index   uint64 // of the current event
}

// scan returns the index of the last event that ends in p, 0 if none does.
func (s *eventScanner) scan(p []byte) (last uint64) {
	if s.serverSent {
		return s.scanServerSent(p)
	}
	for _, c := range p {
		switch {
		case c == '\n' && !s.inEvent: // a heartbeat
			continue
		case c == '\n':
			last = s.index
			*s = eventScanner{seen: true}
			continue
		case s.found:
		case s.matched == len(indexName) && '0' <= c && c <= '9':
			s.index = s.index*10 + uint64(c-'0')
		case s.matched == len(indexName):
			s.found = true
		case c == indexName[s.matched]:
			s.matched++
		case c == indexName[0]:
			s.matched = 1
		default:
			s.matched = 0
		}
		s.inEvent = true
	}
	return last
}

// maxIDLine is longer than any line with an id.
const maxIDLine = 32

// scanServerSent is scan for events that have an "id:" line and end with an empty one.
func (s *eventScanner) scanServerSent(p []byte) (last uint64) {
	for _, c := range p {
		s.inEvent = c != '\n' || len(s.line) > 0
		switch {
		case !s.inEvent:
			last = s.index
		case c == '\n':
			if id, ok := bytes.CutPrefix(s.line, []byte("id: ")); ok {
				s.index, _ = strconv.ParseUint(string(id), 10, 64)
			}
			s.line = s.line[:0]
		case len(s.line) < maxIDLine:
			s.line = append(s.line, c)
		}
	}
	return last
}
