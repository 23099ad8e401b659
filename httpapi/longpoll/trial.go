package longpoll

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/witan-kv/witan/watch"
)

// serve runs the request in b as a trial if it looks like a watch. Unless that parks it, the
// connection is handed off to net/http.
func (c *conn) serve(b *buffer) {
	defer b.release()
	if r := c.pool.parseWatch(b.b); r != nil {
		if c.remote == "" {
			c.remote = c.net.RemoteAddr().String()
		}
		r.RemoteAddr, r.TLS = c.remote, c.tlsState()
		trial := &trialWriter{conn: c, header: make(http.Header, 8)}
		if trial.try(c.pool.config.Handler, r) {
			return
		}
	}
	c.handOff(b.b)
}

// tlsState returns the value of Request.TLS.
func (c *conn) tlsState() *tls.ConnectionState {
	if c.tls == nil {
		return nil
	}
	return new(c.tls.ConnectionState())
}

// parseWatch parses text if it is exactly one plain watch request, and otherwise returns nil.
// Ambiguous and unusual requests are left to net/http.
func (p *Pool) parseWatch(text []byte) *http.Request {
	if len(text) > requestBytes || !isPlainWatch(text) {
		return nil
	}
	parse := parsers.Get().(*parser)
	defer parsers.Put(parse)
	parse.text.Reset(text)
	parse.r.Reset(&parse.text)
	r, err := http.ReadRequest(parse.r)
	if err != nil || r.ContentLength != 0 || r.Close {
		return nil
	}
	r.Header.Del("Host") // as net/http's server does
	return r.WithContext(p.config.Context)
}

// parser holds the reusable readers for http.ReadRequest.
type parser struct {
	text bytes.Reader
	r    *bufio.Reader
}

var parsers = sync.Pool{New: func() any {
	p := &parser{}
	p.r = bufio.NewReaderSize(&p.text, requestBytes)
	return p
}}

// trialWriter is the http.ResponseWriter of a trial. It can only be passed to Park; any other
// response is discarded.
type trialWriter struct {
	conn   *conn
	header http.Header
	parked bool
}

var errTrial = errors.New("longpoll: the request has to be served by net/http")

func (t *trialWriter) Header() http.Header       { return t.header }
func (t *trialWriter) WriteHeader(int)           {}
func (t *trialWriter) Write([]byte) (int, error) { return 0, errTrial }

// IsTrial reports whether w belongs to a trial: a request that the pool runs outside net/http in
// the hope that the handler parks it. A handler that will not call Park should return at once, and
// must not block. It gets the request again from net/http.
func IsTrial(w http.ResponseWriter) bool { return trialWriterOf(w) != nil }

// Discarded reports, after the handler, whether the request will be served again
// by net/http. Middleware that counts or logs requests asks this.
func (t *trialWriter) Discarded() bool { return !t.parked }

// trialWriterOf unwraps w to its trialWriter, or returns nil.
func trialWriterOf(w http.ResponseWriter) *trialWriter {
	for {
		switch t := w.(type) {
		case *trialWriter:
			return t
		case interface{ Unwrap() http.ResponseWriter }:
			w = t.Unwrap()
		default:
			return nil
		}
	}
}

// try calls the handler and reports whether it parked the request. If not, nothing was sent.
func (t *trialWriter) try(h http.Handler, r *http.Request) (parked bool) {
	defer func() {
		_ = recover() // the handler will panic again under net/http
		parked = t.parked
	}()
	h.ServeHTTP(t, r)
	return t.parked
}

// park sends the response header and starts the watch.
func (t *trialWriter) park(watcher *watch.Watcher, stream bool) {
	t.parked = true
	head := takeBuffer()
	head.b = append(head.b, "HTTP/1.1 200 OK\r\n"...)
	_ = t.header.Write(head) // a buffer never fails
	if _, ok := t.header["Date"]; !ok {
		head.b = append(head.b, "Date: "...)
		head.b = time.Now().UTC().AppendFormat(head.b, http.TimeFormat)
		head.b = append(head.b, lineEnd...)
	}
	head.b = append(head.b, "Transfer-Encoding: chunked\r\n\r\n"...)
	_ = t.conn.net.SetReadDeadline(time.Time{}) // a watch has no time limit
	t.conn.park(head, watcher, stream)
}
