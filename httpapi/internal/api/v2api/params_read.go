package v2api

import (
	"math"
	"net/http"
	"strconv"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
)

const (
	// maxLimit is the most nodes or events in a page; defaultLimit applies to
	// routes that are always paged.
	maxLimit     = 10_000
	defaultLimit = 1000

	// minHeartbeat is the shortest heartbeat interval. It bounds the writes that an
	// idle stream can cause.
	minHeartbeat = 100 * time.Millisecond
)

// readOptions are the parameters of a GET or HEAD that etcd does not have
// (docs/keys.md). A zero field means that the parameter was not given.
type readOptions struct {
	raw, base64      bool
	keysOnly, hidden bool
	count            bool
	depth            int

	paged           bool // one of limit, maxBytes and after was given
	limit, maxBytes int
	after           store.Key

	atIndex, minIndex uint64
	atTime            string // as it was typed
	partial           bool

	maxStale           time.Duration
	anyAge             bool // maxStale=0
	timeout, heartbeat time.Duration
	eventStream        bool // server-sent events
}

// readOptions parses the options, which mean the same on every route.
func (f *form) readOptions() readOptions {
	o := readOptions{
		raw:       f.bool(paramRaw),
		base64:    f.base64(),
		keysOnly:  f.bool(paramKeysOnly),
		hidden:    f.bool(paramHidden),
		count:     f.bool(paramCount),
		depth:     f.number(paramDepth, math.MaxInt32),
		paged:     f.given[paramLimit] || f.given[paramMaxBytes] || f.given[paramAfter],
		limit:     f.number(paramLimit, maxLimit),
		maxBytes:  f.number(paramMaxBytes, math.MaxInt32),
		atIndex:   f.uint(paramAtIndex),
		atTime:    f.values[paramAtTime],
		minIndex:  f.uint(paramMinIndex),
		heartbeat: f.duration(paramHeartbeat),
		maxStale:  f.maxStale(),
		anyAge:    f.anyAge(),
	}
	if o.minIndex > 0 || f.bool(paramWait) { // elsewhere it means nothing and is ignored, as in v2
		o.timeout = f.duration(paramTimeout)
	}
	if f.given[paramAtTime] && (o.atTime == "" || o.atIndex > 0 || f.bool(paramWait)) {
		f.fail(apierror.V2InvalidField, `"atTime" needs a time, and cannot be used with "atIndex" or "wait"`)
	}
	if o.atIndex > 0 || o.atTime != "" {
		o.partial = f.bool(paramPartial)
	}
	if f.given[paramAfter] {
		o.after = f.key(paramAfter)
	}
	if o.heartbeat > 0 {
		o.heartbeat = max(o.heartbeat, minHeartbeat)
	}
	return o
}

// parseKeyRead completes p for a GET or HEAD of a key, and rejects options that
// contradict each other.
func (f *form) parseKeyRead(r *http.Request, p *params) {
	o := f.readOptions()
	o.eventStream = p.wait && httpserver.AcceptsEventStream(r)
	if id := r.Header[httpserver.HeaderLastEventID]; o.eventStream && len(id) > 0 && id[0] != "" {
		last, err := strconv.ParseUint(id[0], 10, 63)
		if err != nil {
			f.fail(apierror.V2IndexNaN, `invalid value for "Last-Event-ID"`)
		}
		p.waitIndex = last + 1
	}
	switch {
	case p.wait && (o.raw || o.count || o.atIndex > 0):
		f.fail(apierror.V2InvalidField, `"wait" cannot be used with "raw", "count" or "atIndex"`)
	case o.raw && (o.base64 || o.count || o.keysOnly):
		f.fail(apierror.V2InvalidField, `"raw" cannot be used with "encoding", "count" or "keysOnly"`)
	case o.count && o.paged:
		f.fail(apierror.V2InvalidField, `"count" cannot be used with "limit", "after" or "maxBytes"`)
	case o.depth > 0 && !p.recursive:
		f.fail(apierror.V2InvalidField, `"depth" needs recursive=true`)
	case o.heartbeat > 0 && !o.eventStream && (!p.wait || !p.stream):
		f.fail(apierror.V2InvalidField, `"heartbeat" needs wait=true and stream=true`)
	}
	p.read = o
}

// rejectTime is for the routes that list changes, where a client might take atTime for a filter.
func (f *form) rejectTime() {
	if f.given[paramAtTime] {
		f.fail(apierror.V2InvalidField, `"atTime" is for /v2/keys and /v2/search, whose X-Etcd-Index is the index of that time`)
	}
}

// hasDefaultAge reports whether the server's limit for the age of the copy applies, because the request has no maxStale.
func (o *readOptions) hasDefaultAge() bool { return o.maxStale == 0 && !o.anyAge }

// selection returns the part of a directory that the options ask for.
func (o *readOptions) selection() store.Selection {
	return store.Selection{After: o.after, Depth: o.depth, Hidden: o.hidden, Progress: o.paged || o.count}
}
