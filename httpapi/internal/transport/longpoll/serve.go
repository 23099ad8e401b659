package longpoll

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
)

// serve passes the request in b to the handler if it is a plain watch. Otherwise it hands the
// connection off to net/http, with the bytes already read. leave returns the request's pass.
func (c *conn) serve(b *buffer, leave func()) {
	defer b.release()
	text := b.b
	if c.fresh {
		c.fresh = false
		var taken bool
		if text, taken = c.pool.config.Divert(c.net, text); taken {
			c.pool.remove(c)
			leave()
			return
		}
	}
	r := c.pool.parseWatch(text, c.net.LocalAddr())
	if r == nil || c.pool.config.Takes == nil || !c.pool.config.Takes(r) {
		c.pool.remove(c)
		c.pool.handoff.HandOff(c.net, c.raw, text, c.pool.config.WriteTimeout, leave)
		return
	}
	defer leave()
	if c.remote == "" {
		c.remote = c.net.RemoteAddr().String()
	}
	r.RemoteAddr, r.TLS = c.remote, c.tlsState()
	w := &responseWriter{conn: c, header: make(http.Header, 8)}
	defer w.finish()
	c.pool.config.Handler.ServeHTTP(w, r)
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
func (p *Pool) parseWatch(text []byte, local net.Addr) *http.Request {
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
	// net/http's server does both too.
	r.Header.Del("Host")
	return r.WithContext(context.WithValue(p.config.Context, http.LocalAddrContextKey, local))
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
