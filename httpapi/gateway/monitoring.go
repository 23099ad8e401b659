package gateway

import (
	"encoding/json"
	"net/http"
	"net/netip"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

func (g *Gateway) registerMetrics() {
	o := g.config.Observer
	o.Gauge(observe.GatewayMembers, "Client URLs of members that the gateway knows.",
		func() float64 { return float64(len(g.endpoints.candidates())) })
	o.Gauge("witan_gateway_members_unhealthy", "Client URLs of members that failed the last health check.",
		func() float64 { return float64(g.unhealthy.Load()) })
	o.Gauge("witan_gateway_watchers", "Watches that the gateway is forwarding.",
		func() float64 { return float64(g.watchers.Load()) })
}

// setLogLevel changes the gateway's own log level. A gateway cannot check
// credentials, so it obeys only clients on its own machine.
func (g *Gateway) setLogLevel(w http.ResponseWriter, r *http.Request) {
	client, _ := netip.ParseAddrPort(r.RemoteAddr) // the zero address is not loopback
	if !client.Addr().IsLoopback() && !unixsocket.IsClient(r.RemoteAddr) {
		reply.Message(w, http.StatusForbidden, "the log level of a gateway can only be changed from a loopback address")
		return
	}
	if httpserver.CORS(g.config.CORS).IsForeignWrite(r) && !route.IsFromOwnPage(r) {
		reply.Message(w, http.StatusForbidden, "a page of another origin may not change the log level; name the origin in --cors to allow it")
		return
	}
	g.config.Observer.ServeLogLevel(w, r)
}

// showEndpoints lists the members' client URLs in the order in which they are tried.
func (g *Gateway) showEndpoints(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(struct { // fails only if the client is gone
		Endpoints []string `json:"endpoints"`
	}{urlStrings(g.endpoints.candidates())})
}

// showReady serves /readyz: whether clients should be sent to this gateway, and if not, why.
func (g *Gateway) showReady(w http.ResponseWriter, r *http.Request) {
	serving := !g.drainer.Draining() && g.closing.Err() == nil
	httpserver.ServeProbe(w, r,
		httpserver.Check{Name: "shutdown", Failure: httpserver.Unless(serving, "the gateway is shutting down")},
		httpserver.Check{Name: "members", Failure: httpserver.Unless(!g.endpoints.empty(), "no member is known yet")},
	)
}
