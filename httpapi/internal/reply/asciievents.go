package reply

import (
	"net/http"
	"slices"
	"unicode/utf16"
	"unicode/utf8"
)

// ASCIIEvents returns a writer that sends each character beyond ASCII as a JSON escape, if the response
// is a stream of server-sent events. Other responses pass unchanged.
//
// No Content-Type suits all clients of events in UTF-8. Some compare the whole header, so it must name no
// charset, and then Python's requests reads Latin-1. ASCII is the same in both. Our events have other
// characters only in JSON strings and in comments, so the writer need not parse them. It escapes
// while it sends, so that all watchers still share the one encoding of an event.
func ASCIIEvents(w http.ResponseWriter) http.ResponseWriter { return &asciiWriter{ResponseWriter: w} }

type asciiWriter struct {
	http.ResponseWriter
	partial []byte // the start of a character that the next Write completes
}

func (w *asciiWriter) Write(p []byte) (int, error) {
	if len(w.partial) == 0 && isASCII(p) || !w.isEventStream() {
		return w.ResponseWriter.Write(p)
	}
	var escaped []byte
	for part := range slices.Chunk(p, Chunk/4) { // escapes triple the length of UTF-8 at most
		escaped = w.escape(slices.Grow(escaped[:0], 3*len(part)), part)
		if _, err := w.ResponseWriter.Write(escaped); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

// isEventStream is false for a body that has announced its length, which escapes would change.
func (w *asciiWriter) isEventStream() bool {
	h := w.Header()
	return h.Get(HeaderContentType) == "text/event-stream" && h[HeaderContentLength] == nil
}

// escape appends the whole characters of w.partial and p, and keeps the rest.
func (w *asciiWriter) escape(b, p []byte) []byte {
	if len(w.partial) > 0 {
		p = slices.Concat(w.partial, p)
	}
	for utf8.FullRune(p) {
		r, size := utf8.DecodeRune(p)
		if p = p[size:]; r < utf8.RuneSelf {
			b = append(b, byte(r))
			continue
		}
		var units [2]uint16
		for _, u := range utf16.AppendRune(units[:0], r) {
			b = append(b, '\\', 'u', hexDigits[u>>12], hexDigits[u>>8&0xf], hexDigits[u>>4&0xf], hexDigits[u&0xf])
		}
	}
	w.partial = append(w.partial[:0], p...)
	return b
}

// Unwrap lets http.ResponseController flush and set deadlines.
func (w *asciiWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func isASCII(p []byte) bool {
	var all byte
	for _, c := range p {
		all |= c
	}
	return all < utf8.RuneSelf
}
