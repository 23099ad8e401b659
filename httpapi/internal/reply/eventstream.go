package reply

import (
	"net/http"
	"slices"
	"strings"
)

// EventStreamUTF8 is the Content-Type of server-sent events. Without the charset, some libraries read Latin-1.
const EventStreamUTF8 = "text/event-stream; charset=utf-8"

// StartEventStream sends the response header for the server-sent events that r asks for.
//
// A gateway gets no charset, and adds it itself. Gateways up to 0.4.0 compare the whole Content-Type, and
// would not resume the stream at another member.
func StartEventStream(w http.ResponseWriter, r *http.Request) {
	contentType := EventStreamUTF8
	if slices.ContainsFunc(r.Header["Via"], func(via string) bool { return strings.Contains(via, " witan-") }) {
		contentType, _, _ = strings.Cut(contentType, ";")
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Type", contentType)
	w.WriteHeader(http.StatusOK)
}
