// Package v3http has what the two forms of the v3 API over HTTP/1 share: etcd's JSON (package v3json) and
// raw values (package v3rest). It makes a request look like a gRPC call to the services, and their
// errors and large responses look like HTTP to the client.
package v3http

import (
	"context"
	"crypto/tls"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

// Context returns the context of the call that r stands for, with its metadata, its peer and the deadline
// of a Grpc-Timeout header. The caller must call cancel unless there is an error.
func Context(r *http.Request) (_ context.Context, cancel context.CancelFunc, _ error) {
	ctx := peer.NewContext(r.Context(), &peer.Peer{Addr: address(r.RemoteAddr), AuthInfo: connection{r.TLS}})
	if md := metadataOf(r.Header); md != nil {
		ctx = metadata.NewIncomingContext(ctx, md)
	}
	text := r.Header.Get("Grpc-Timeout")
	if text == "" {
		ctx, cancel = context.WithCancel(ctx)
		return ctx, cancel, nil
	}
	timeout, ok := parseTimeout(text)
	if !ok {
		return nil, nil, Invalid("invalid grpc-timeout: %.40s", text)
	}
	ctx, cancel = context.WithTimeout(ctx, timeout)
	return ctx, cancel, nil
}

// address is the client's address as net/http has it.
type address string

func (address) Network() string  { return "tcp" }
func (a address) String() string { return string(a) }

// connection is the AuthInfo of a request. It implements access.TLSPeer.
type connection struct{ state *tls.ConnectionState }

func (connection) AuthType() string                 { return "witan" }
func (c connection) TLSState() *tls.ConnectionState { return c.state }

// passedHeaders are metadata as they are. All but the first show that a proxy has sent the request.
var passedHeaders = []string{"Authorization", "Via", "Forwarded", "X-Forwarded-For"}

// metadataOf returns the metadata in a request's header, or nil.
func metadataOf(h http.Header) (md metadata.MD) {
	for name, values := range h {
		if key, ok := strings.CutPrefix(name, "Grpc-Metadata-"); ok || slices.Contains(passedHeaders, name) {
			if md == nil {
				md = metadata.MD{}
			}
			md.Append(key, values...)
		}
	}
	return md
}

var timeoutUnits = map[byte]time.Duration{
	'H': time.Hour, 'M': time.Minute, 'S': time.Second, 'm': time.Millisecond, 'u': time.Microsecond, 'n': time.Nanosecond,
}

// parseTimeout reads gRPC's form of a duration: digits and a letter for the unit.
func parseTimeout(text string) (_ time.Duration, ok bool) {
	const longest = 100 * 365 * 24 * time.Hour
	unit, ok := timeoutUnits[text[len(text)-1]]
	n, err := strconv.ParseUint(text[:len(text)-1], 10, 63)
	if !ok || err != nil {
		return 0, false
	}
	return min(time.Duration(n), longest/unit) * unit, true
}

// CheckOrigin rejects a POST, PUT, DELETE or WebSocket that a browser sends for a page of an origin that
// cors does not allow. One POST of any Content-Type,
// which needs no preflight request, can delete all keys or remove a member.
//
// While auth is enabled, "*" does not allow a POST with a password or a certificate, which browsers add by themselves.
// Nor does route.IsFromOwnPage count for a request with these.
func CheckOrigin(r *http.Request, cors httpserver.CORS, authEnabled func() bool) error {
	_, _, basic := r.BasicAuth()
	ambient := basic || r.TLS != nil && len(r.TLS.VerifiedChains) > 0
	allowed := slices.Contains(cors, "*") || route.IsFromOwnPage(r)
	if IsWebSocket(r) { // a GET, to which browsers apply no rules of origin
		r = &http.Request{Method: http.MethodPost, Host: r.Host, URL: r.URL, Header: r.Header}
	}
	if !cors.IsForeignWrite(r) || allowed && (!ambient || !authEnabled()) {
		return nil
	}
	return reply.V3(apierror.New(apierror.Forbidden, "a page of another origin may not call the v3 API; name the origin in --cors to allow it"))
}

// IsWebSocket reports whether r asks for an upgrade to a WebSocket.
func IsWebSocket(r *http.Request) bool {
	return r.Method == http.MethodGet && strings.EqualFold(r.Header.Get("Upgrade"), "websocket")
}
