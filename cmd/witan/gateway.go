package main

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/witan-kv/witan/cmd/witan/internal/fdlimit"
	"github.com/witan-kv/witan/cmd/witan/internal/memlimit"
	"github.com/witan-kv/witan/cmd/witan/internal/systemd"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/internal/util/settinglog"
)

// runGateway forwards client requests to the members of a cluster (docs/internals/v2-contract.md §5.8). It returns nil
// when ctx ends.
func (s *service) runGateway(ctx context.Context) error {
	if s.cfg.Proxy == "off" {
		settinglog.Of(s.log).Warn().Msgf("%s belongs to a gateway, so this starts as one; to start a member choose another --data-dir", s.cfg.DataDir)
	}
	// config.Parse cannot warn of these: the data directory or discovery can also make this a
	// gateway.
	for name, given := range map[string]bool{"audit-log": s.cfg.AuditLog != "", "enable-pprof": s.cfg.EnablePprof} {
		if given {
			settinglog.Of(s.log).Warn().Msgf("flag --%s has no effect on a gateway, which verifies no users; give it to the members", name)
		}
	}
	saved, err := s.savedMembers()
	if err != nil {
		return err
	}
	memory := memlimit.Find(s.cfg.MemoryBytes)
	memory.Log(s.log)
	defer memory.LimitHeap(0)()
	files, err := fdlimit.Max()
	if err != nil {
		return err
	}
	if err := s.openTLS(memory); err != nil {
		return err
	}
	defer s.credentials.close()
	followDNS, closeDNS, err := s.listenGatewayDNS(ctx)
	if err != nil {
		return err
	}
	defer closeDNS()
	clients, err := listen(ctx, "listen-client-urls", s.cfg.ListenClient)
	if err != nil {
		return err
	}
	slots := s.clientSlots((files-fdlimit.Reserved)/2, clients) // every client may need a connection to a member
	settings := s.gatewayConfig(memory)
	settings.Hosts = s.hostsAt(clients)
	settings.Origin = saved.origin
	settings.Admission.Connections = cap(slots)
	g := gateway.Open(settings)
	followDNS(g)
	stopChecks, err := s.serveMetricsURLs(ctx, g.Checks())
	defer stopChecks()
	// Serve at once. Until a member is known, clients get an error that says so.
	var serving sync.WaitGroup
	ended := make(chan error, len(clients))
	for _, l := range clients {
		serving.Go(func() { ended <- g.Serve(l.withTLS(slots.Listen(l), s.credentials)) })
	}
	if err == nil {
		err = s.followMembers(ctx, g, saved.urls, clients, ended)
	}
	err = errors.Join(err, systemd.Notify("STOPPING=1"))
	closeDNS() // before the gateway, through which it polls
	drain, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	if e := g.Close(drain); e != nil {
		err = errors.Join(err, fmt.Errorf("closing the gateway: %w", e))
	}
	closeAll(clients) // the server does not close a listener that has failed
	serving.Wait()
	return err
}

// followMembers finds the members and passes them to the gateway. It returns nil when ctx ends, or
// an error when a listener fails.
func (s *service) followMembers(ctx context.Context, g *gateway.Gateway, saved []string, clients []port, ended <-chan error) error {
	peers, err := s.gatewayPeers(ctx, saved)
	if err != nil {
		if ctx.Err() != nil {
			s.log.Info().Err(err).AnErr("reason", context.Cause(ctx)).Msg("stopped before the gateway had started")
			return nil
		}
		return err
	}
	g.Follow(peers)
	s.announcePorts(clients, nil)
	// A gateway may start before its members, so it does not wait for them. /readyz reports them.
	if err := systemd.Notify("READY=1"); err != nil {
		s.log.Warn().Err(err).Msg("systemd was not told that the gateway is ready")
	}
	defer systemd.StartWatchdog(func() {}, s.log)()
	select {
	case <-ctx.Done():
		s.log.Info().AnErr("reason", context.Cause(ctx)).Msg("stopping")
		s.delayShutdown(g.Drain)
		return nil
	case err = <-ended:
		return fmt.Errorf("serving clients ended: %w", err)
	}
}

// gatewayConfig returns the settings of the gateway.
func (s *service) gatewayConfig(memory memlimit.Limit) gateway.Config {
	return gateway.Config{
		Observer:     s.observer,
		Logger:       s.log,
		File:         s.gatewayFile(),
		ReadOnly:     s.cfg.Proxy == "readonly",
		NoConsole:    !s.cfg.Console,
		CORS:         s.cfg.CORS,
		MemoryLimit:  memory.Bytes,
		PeerTLS:      s.credentials.peers,
		ClientTLS:    s.credentials.outgoing,
		FailureWait:  milliseconds(s.cfg.ProxyFailureWait),
		Refresh:      milliseconds(s.cfg.ProxyRefresh),
		DialTimeout:  milliseconds(s.cfg.ProxyDialTimeout),
		WriteTimeout: milliseconds(s.cfg.ProxyWriteTimeout),
		ReadTimeout:  milliseconds(s.cfg.ProxyReadTimeout),

		Limits: serverLimits(s.cfg), Admission: s.admissionLimits(), BodyGrace: s.cfg.Limits.BodyTimeout,
	}
}
