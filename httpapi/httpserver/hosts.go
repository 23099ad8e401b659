package httpserver

import (
	"net"
	"net/http"
	"slices"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/util/hostcheck"
)

// Hosts says which hosts a request without TLS may name. The zero value accepts all.
type Hosts struct {
	hostcheck.Rules
	Listeners []net.Addr // the addresses to which the server's listeners are bound

	// LoopbackOnly accepts all hosts on the listeners that are not bound to a loopback address.
	LoopbackOnly bool
}

// anyHost is a context key that exempts a request from Hosts.Allow.
type anyHost struct{}

// Allow rejects plain HTTP requests for other hosts (docs/internals/v2-contract.md §4.9).
func (hosts Hosts) Allow(next http.Handler) http.Handler {
	if len(hosts.Listed) == 0 && !slices.ContainsFunc(hosts.Listeners, hostcheck.IsLoopback) {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := hosts.check(r); err != nil {
			w.Header().Set("Connection", "close") // the body is not read
			reply.Reject(w, r, apierror.Newf(apierror.WrongHost, "%v", err))
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (hosts Hosts) check(r *http.Request) error {
	if r.TLS != nil || r.Context().Value(anyHost{}) != nil {
		return nil
	}
	onLoopback := hosts.onLoopback(r)
	if hosts.LoopbackOnly && !onLoopback {
		return nil
	}
	return hosts.CheckClient(r.Host, onLoopback)
}

// onLoopback reports whether r came through a listener that is bound to a loopback address. The connection's address
// alone does not tell, because a local proxy also reaches a listener on all interfaces at 127.0.0.1.
func (hosts Hosts) onLoopback(r *http.Request) bool {
	local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	if !ok || !local.IP.IsLoopback() {
		return false
	}
	return slices.ContainsFunc(hosts.Listeners, func(addr net.Addr) bool {
		bound, ok := addr.(*net.TCPAddr)
		return ok && bound.Port == local.Port && bound.IP.Equal(local.IP)
	})
}
