package unixsocket

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"net/url"
	"sync"
)

// RequestURL returns the URL of a path at a server, on a socket or not. The whole path of a socket
// becomes the host, so the result is for Transport, and does not survive String and Parse.
func RequestURL(server *url.URL, path string) *url.URL {
	if Is(server) {
		return &url.URL{Scheme: server.Scheme, Host: Path(server), Path: path}
	}
	return &url.URL{Scheme: server.Scheme, Host: server.Host, Path: server.Path + path}
}

// NewGet returns a GET request for a path, with or without a query, at a server.
func NewGet(ctx context.Context, server *url.URL, target string) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
	if err != nil {
		return nil, err
	}
	u := RequestURL(server, req.URL.Path)
	u.User, u.RawQuery = server.User, req.URL.RawQuery
	req.URL = u
	return req, nil
}

// Transport is an http.Transport that also serves the URLs that RequestURL makes for sockets.
type Transport struct {
	base    *http.Transport
	sockets sync.Map // by path: a copy of base, so that each socket has its own idle connections
}

// NewTransport adds sockets to base, whose dial functions are called with the network "unix" and the path.
func NewTransport(base *http.Transport) *Transport { return &Transport{base: base} }

// RoundTrip implements http.RoundTripper.
func (t *Transport) RoundTrip(req *http.Request) (*http.Response, error) {
	if !Is(req.URL) {
		return t.base.RoundTrip(req)
	}
	target := *req.URL
	target.Scheme, target.Host = "http", ServerName(req.URL.Host)
	if Secure(req.URL) {
		target.Scheme = "https"
	}
	out := req.WithContext(req.Context())
	out.URL, out.Host = &target, cmp.Or(req.Host, "localhost")
	return t.to(req.URL.Host).RoundTrip(out)
}

// to returns the transport that connects to a socket.
func (t *Transport) to(socket string) *http.Transport {
	if known, ok := t.sockets.Load(socket); ok {
		return known.(*http.Transport)
	}
	own := t.base.Clone()
	own.Proxy = nil
	if own.DialContext == nil {
		own.DialContext = new(net.Dialer).DialContext
	}
	own.DialContext = redirect(own.DialContext, socket)
	if own.DialTLSContext != nil {
		own.DialTLSContext = redirect(own.DialTLSContext, socket)
	}
	known, _ := t.sockets.LoadOrStore(socket, own)
	return known.(*http.Transport)
}

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

func redirect(dial dialFunc, socket string) dialFunc {
	return func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx, "unix", socket) }
}

// CloseIdleConnections is that of http.Transport.
func (t *Transport) CloseIdleConnections() {
	t.base.CloseIdleConnections()
	for _, own := range t.sockets.Range {
		own.(*http.Transport).CloseIdleConnections()
	}
}
