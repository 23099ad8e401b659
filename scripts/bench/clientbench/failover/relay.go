package failover

import (
	"context"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// relay passes HTTP/1 and gRPC to one member, and dies with it: when a request to the member breaks, the relay closes
// its port and all its connections. A watch is always open, so the client notices the death as early as without a relay.
type relay struct {
	front      *front
	member     string // HOST:PORT
	toLeader   bool
	listener   net.Listener
	server     *http.Server
	transports map[int]*http.Transport // by the major version of HTTP
}

func newRelay(f *front, memberURL string, toLeader bool) (*relay, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	grpc := &http.Transport{Protocols: new(http.Protocols)}
	grpc.Protocols.SetUnencryptedHTTP2(true)
	r := &relay{
		front: f, member: procs.Address(memberURL), toLeader: toLeader, listener: listener,
		transports: map[int]*http.Transport{1: {}, 2: grpc},
	}
	r.server = &http.Server{Handler: r, Protocols: new(http.Protocols)}
	r.server.Protocols.SetHTTP1(true)
	r.server.Protocols.SetUnencryptedHTTP2(true)
	return r, nil
}

func (r *relay) url() string { return "http://" + r.listener.Addr().String() }

func (r *relay) open() {
	go func() { _ = r.server.Serve(r.listener) }() // it ends with close
}

func (r *relay) close() {
	_ = r.listener.Close() // the server knows it only after open
	_ = r.server.Close()
	for _, t := range r.transports {
		t.CloseIdleConnections()
	}
}

// ServeHTTP implements http.Handler.
func (r *relay) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	described, err := describe(req)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	ctx := req.Context()
	t := r.front.trapFor(described)
	proxy := httputil.ReverseProxy{
		Transport: r.transports[req.ProtoMajor], FlushInterval: -1, ErrorLog: log.New(io.Discard, "", 0),
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL.Scheme = "http"
			p.Out.URL.Host = r.member
		},
		ModifyResponse: func(resp *http.Response) error {
			if t != nil && r.toLeader {
				t.withheld.mark()
				<-ctx.Done()
				return ctx.Err()
			}
			resp.Body = &observedBody{ReadCloser: resp.Body, observe: func(n int, err error) {
				// gRPC fails with the status 200 too, but without a body.
				if t != nil && n > 0 && resp.StatusCode < http.StatusMultipleChoices {
					t.repeated.mark()
				}
				if err != nil && !errors.Is(err, io.EOF) {
					r.noteBreak(ctx)
				}
			}}
			return nil
		},
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) {
			r.noteBreak(ctx)
			panic(http.ErrAbortHandler)
		},
	}
	proxy.ServeHTTP(w, req)
}

// noteBreak closes the relay, unless the client itself has ended the request.
func (r *relay) noteBreak(request context.Context) {
	if r.toLeader && request.Err() == nil {
		r.close()
	}
}

// observedBody reports the result of each Read.
type observedBody struct {
	io.ReadCloser
	observe func(n int, err error)
}

func (b *observedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.observe(n, err)
	return n, err
}
