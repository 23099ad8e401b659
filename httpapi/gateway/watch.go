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

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// isOpenWatch reports whether resp is the answer to a watch whose events are still
// to come. One that has a length, such as a page of /v2/events, is complete.
func isOpenWatch(req *http.Request, resp *http.Response) bool {
	return resp.StatusCode == http.StatusOK && resp.ContentLength < 0 && httpserver.IsWatch(req)
}

func isEventStream(resp *http.Response) bool {
	return resp.Header.Get("Content-Type") == httpserver.EventStreamType
}

// maxFailovers is how often a watch goes on elsewhere without an event between.
// Its client would be in a better position to find out what is wrong.
const maxFailovers = 8

// watchBody is the body of a watch. When its member fails, another one goes on
// from the next index, and the client sees nothing of it. If there is none that
// can, the body ends as it does when a member ends a watch in order, which clients
// take as a reason to ask again: with nothing, or after whole events. Only half
// an event is an error.
type watchBody struct {
	io.ReadCloser // of the member's answer

	forwarder *forwarder
	req       *http.Request
	member    url.URL
	stream    bool
	next      uint64 // where to go on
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
			return n, nil // an error comes again
		case err == nil || errors.Is(err, io.EOF) || b.events.inEvent:
			return n, err
		case !b.canFailOver(err) || !b.failOver(err):
			return 0, io.EOF
		}
	}
}

// canFailOver reports whether the watch should go on elsewhere after err.
func (b *watchBody) canFailOver(err error) bool {
	answered := !b.stream && b.events.seen // all but the end of the answer has come
	timedOut := errors.Is(err, os.ErrDeadlineExceeded)
	return !answered && !timedOut && b.req.Context().Err() == nil && b.failovers < maxFailovers
}

// failOver asks the other members to go on with the watch, and reports whether one does.
func (b *watchBody) failOver(err error) bool {
	b.failovers++
	b.forwarder.markFailed(b.member, err)
	_ = b.ReadCloser.Close() // it has failed already
	b.ReadCloser = http.NoBody

	again := b.req.Clone(b.req.Context())
	again.URL.RawQuery = "waitIndex=" + strconv.FormatUint(b.next, 10) + "&" + b.req.URL.RawQuery // the first one counts
	again.Header.Del(httpserver.HeaderLastEventID)                                                // or it would win
	others := slices.DeleteFunc(b.forwarder.endpoints.candidates(), func(u url.URL) bool { return u == b.member })
	resp, member, err := b.forwarder.send(again, others)
	if err != nil {
		return false
	}
	if resp.StatusCode != http.StatusOK {
		_ = resp.Body.Close() // the client will ask again, and hear for itself
		return false
	}
	b.ReadCloser, b.member = resp.Body, member
	return true
}

// indexName is what stands before the index of an event. In a JSON string the
// quotes would be escaped.
const indexName = `"modifiedIndex":`

// eventScanner finds the indexes of events in the text of a watch, which may
// come in pieces. Each event is a line, and the first index in it is its own.
type eventScanner struct {
	serverSent bool   // the text is server-sent events instead
	line       []byte // the start of their current line

	inEvent bool // an event has begun and not ended
	seen    bool // one has ended

	matched int    // bytes of indexName
	found   bool   // in this event
	index   uint64 // of this event, as far as it was read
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
