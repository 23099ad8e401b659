package httpserver

import (
	"io"
	"net/http"
	"strings"

	"github.com/witan-kv/witan/httpapi/internal/route"
)

// The media type of server-sent events, and their request header in canonical form.
const (
	EventStreamType   = "text/event-stream"
	HeaderLastEventID = "Last-Event-Id"
)

// EventStreamRetry is the line that tells a client of server-sent events how many
// milliseconds to wait before it connects again.
const EventStreamRetry = "retry: 1000\n"

// AcceptsEventStream reports whether r is a watch that asks for server-sent events. Elections and
// topics need no wait=true for that, but a client that also takes JSON gets JSON: generated clients
// list every type that a route has.
func AcceptsEventStream(r *http.Request) bool {
	if r.Method != http.MethodGet || !Accepts(r, EventStreamType) {
		return false
	}
	if route.Of(r).Waits == route.OrStreams {
		return !Accepts(r, "application/json")
	}
	return BoolParameter(r, "wait")
}

// startEventStream sends the response header for server-sent events, without a charset.
func startEventStream(w http.ResponseWriter) {
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Type", EventStreamType)
	w.WriteHeader(http.StatusOK)
}

// RetryEventStream responds to a request for server-sent events that cannot be served
// now. A browser never reconnects after a status other than 200, so the response is
// a stream that ends at once. Retry-After tells a gateway to try another member.
func RetryEventStream(w http.ResponseWriter, reason string) {
	w.Header().Set("Retry-After", "1")
	startEventStream(w)
	comment := ": " + strings.Join(strings.Fields(reason), " ") + "\n"
	_, _ = io.WriteString(w, comment+EventStreamRetry) // fails only if the client is gone
}
