package console

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"testing"
)

func TestEveryFileIsServed(t *testing.T) {
	get := func(name, header, value string) *httptest.ResponseRecorder {
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, Path+name, nil)
		r.Header.Set(header, value)
		serveFile(w, r)
		return w
	}
	for name := range files() {
		want, err := Files.ReadFile("ui/" + name)
		if err != nil || contentTypes[path.Ext(name)] == "" {
			t.Errorf("%s has no media type, or cannot be read: %v", name, err)
		}
		plain := get(name, "Accept-Encoding", "br, gzip;q=0")
		if plain.Code != http.StatusOK || !bytes.Equal(plain.Body.Bytes(), want) {
			t.Errorf("%s: %d, %d bytes of %d", name, plain.Code, plain.Body.Len(), len(want))
		}
		if w := get(name, "If-None-Match", `"other", `+plain.Header().Get("ETag")); w.Code != http.StatusNotModified || w.Body.Len() > 0 {
			t.Errorf("%s with its tag: %d, %d bytes", name, w.Code, w.Body.Len())
		}
		if w := get(name, "If-None-Match", `W/"other"`); w.Code != http.StatusOK {
			t.Errorf("%s with another tag: %d", name, w.Code)
		}
		if len(want) < 1000 {
			continue // compression may not pay
		}
		packed := get(name, "Accept-Encoding", "deflate, gzip")
		zip, err := gzip.NewReader(packed.Body)
		if err != nil || packed.Header().Get("Content-Encoding") != "gzip" {
			t.Fatalf("%s: %v, %v", name, err, packed.Header())
		}
		if got, err := io.ReadAll(zip); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s with gzip: %v, %d bytes of %d", name, err, len(got), len(want))
		}
	}
}
