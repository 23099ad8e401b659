package peer

import (
	"context"
	"net"
	"net/http"
	"slices"

	"github.com/witan-kv/witan/internal/util/hostcheck"
)

// onLoopbackKey is the context key of a bool that says whether a request's listener is bound to a loopback address.
type onLoopbackKey struct{}

func describeListener(l net.Listener) context.Context {
	return context.WithValue(context.Background(), onLoopbackKey{}, hostcheck.IsLoopback(l.Addr()))
}

// allowHosts rejects plain HTTP requests for a foreign host, with which a web page could join the cluster and read its stores.
//
// Raft connections are exempt. No page can ask for an upgrade to that protocol, and a member learns of its own new URL
// only through such a connection.
func allowHosts(info *Info, self uint64, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.TLS != nil || r.URL.Path == raftPath {
			next.ServeHTTP(w, r)
			return
		}
		onLoopback, _ := r.Context().Value(onLoopbackKey{}).(bool)
		err := info.Hosts.CheckPeer(r.Host, onLoopback)
		if err != nil { // the members use the stored URLs, which may differ from the settings
			stored := hostcheck.Rules{Listed: info.Hosts.Listed, Own: hostsOfMember(info.Members(), self)}
			err = stored.CheckPeer(r.Host, onLoopback)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusMisdirectedRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func hostsOfMember(members []Member, id uint64) []string {
	i := slices.IndexFunc(members, func(m Member) bool { return m.ID == id })
	if i < 0 {
		return nil
	}
	return hostcheck.HostsOf(members[i].PeerURLs)
}
