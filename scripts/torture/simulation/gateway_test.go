package simulation

import (
	"context"
	"net"
	"time"

	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

const gatewayName = "gateway:2379"

// startGateway starts the gateway, unless it runs. Its times are the defaults of the flags.
func (s *servers) startGateway() {
	if s.gateway != nil {
		return
	}
	g := gateway.Open(gateway.Config{
		Logger: s.logger("gateway"), FailureWait: 5 * time.Second, Refresh: 30 * time.Second, DialTimeout: time.Second, WriteTimeout: 5 * time.Second,
		Dial: func(ctx context.Context, name string) (net.Conn, error) {
			return s.gatewayHost.Dial(ctx, s.resolve(name))
		},
	})
	var peers []string
	for _, m := range s.seats {
		peers = append(peers, s.nodes.Config(m.node).AdvertisePeerURLs...)
	}
	g.Follow(peers)
	l := simtest.Listen(s.t, s.gatewayHost)
	go func() { _ = g.Serve(l) }() // clients notice if it ends
	s.gateway = g
	s.addresses.Store(gatewayName, l.Addr().String())
}

func (s *servers) stopGateway() {
	if s.gateway != nil {
		abort(s.gateway.Close)
		s.gateway = nil
	}
}
