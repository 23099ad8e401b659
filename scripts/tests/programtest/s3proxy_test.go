//go:build e2e

package programtest

import (
	"bytes"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// s3Proxy forwards requests unchanged, so that their signatures stay valid. It records what was uploaded, and can
// hold up an upload between two parts.
type s3Proxy struct {
	url     string
	forward *httputil.ReverseProxy

	mu      sync.Mutex
	parts   map[string]map[int][]byte // by the ID of the upload, and by number
	objects map[string][]byte         // by path
	pause   *pause
}

// pause stops the next upload whose path ends with suffix, before its second part.
type pause struct {
	suffix  string
	reached chan struct{}
	resume  chan struct{}
}

func startS3Proxy(t *testing.T, address string) *s3Proxy {
	p := &s3Proxy{parts: map[string]map[int][]byte{}, objects: map[string][]byte{}}
	p.forward = httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	// The client then sees a broken connection, as it would without a proxy.
	p.forward.ErrorHandler = func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }
	server := httptest.NewServer(p)
	t.Cleanup(server.Close)
	p.url = server.URL
	return p
}

func (p *s3Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	if pause := p.takePause(r); pause != nil {
		close(pause.reached)
		select {
		case <-pause.resume:
		case <-r.Context().Done():
		}
	}
	p.record(r, body)
	p.forward.ServeHTTP(w, r)
}

func (p *s3Proxy) pauseUpload(suffix string) *pause {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pause = &pause{suffix: suffix, reached: make(chan struct{}), resume: make(chan struct{})}
	return p.pause
}

// takePause returns the pause if it applies to this request, and otherwise nil.
func (p *s3Proxy) takePause(r *http.Request) *pause {
	p.mu.Lock()
	defer p.mu.Unlock()
	pause := p.pause
	if pause == nil || r.URL.Query().Get("partNumber") != "2" || !strings.HasSuffix(r.URL.Path, pause.suffix) {
		return nil
	}
	p.pause = nil
	return pause
}

func (p *s3Proxy) record(r *http.Request, body []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	upload := r.URL.Query().Get("uploadId")
	switch {
	case r.Method == http.MethodPut && upload == "":
		p.objects[r.URL.Path] = body
	case r.Method == http.MethodPut:
		if p.parts[upload] == nil {
			p.parts[upload] = map[int][]byte{}
		}
		number, _ := strconv.Atoi(r.URL.Query().Get("partNumber")) // the server rejects a bad one
		p.parts[upload][number] = body
	case r.Method == http.MethodPost && upload != "":
		var object []byte
		for _, number := range slices.Sorted(maps.Keys(p.parts[upload])) {
			object = append(object, p.parts[upload][number]...)
		}
		p.objects[r.URL.Path] = object
	}
}

// uploaded returns what was last sent as the object with this path.
func (p *s3Proxy) uploaded(path string) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.objects[path]
}
