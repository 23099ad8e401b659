package reply

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

func TestASCIIEventsInWritesOfAnySize(t *testing.T) {
	const text = "data: \"é\\\\€😀\xe2a\"\n\n"
	for _, tt := range []struct {
		header http.Header
		want   string
	}{
		{http.Header{HeaderContentType: {"text/event-stream"}}, `data: "\u00e9\\\u20ac\ud83d\ude00\ufffda"` + "\n\n"},
		{http.Header{HeaderContentType: {"text/event-stream"}, HeaderContentLength: {"23"}}, text},
		{http.Header{HeaderContentType: JSONType}, text},
	} {
		for size := 1; size <= len(text); size++ {
			sent := httptest.NewRecorder()
			maps.Copy(sent.Header(), tt.header)
			w := ASCIIEvents(sent)
			for part := range slices.Chunk([]byte(text), size) {
				if n, err := w.Write(part); n != len(part) || err != nil {
					t.Fatalf("wrote %d of %d bytes: %v", n, len(part), err)
				}
			}
			if got := sent.Body.String(); got != tt.want {
				t.Errorf("%v in writes of %d bytes: got %q", tt.header, size, got)
			}
		}
	}
}
