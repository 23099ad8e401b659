package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/gateway"
)

// runGateway forwards what clients ask to the members of a cluster until ctx
// ends, which is no error (contract §5.8).
func runGateway(ctx context.Context, c config, log zerolog.Logger) error {
	if c.Proxy == "off" {
		log.Warn().Msgf("%s belongs to a gateway, so this starts as one; to start a member choose another --data-dir", c.DataDir)
	}
	// Not in doubts: the data directory or discovery can also make this a gateway.
	for name, given := range map[string]bool{"audit-log": c.AuditLog != "", "enable-pprof": c.EnablePprof} {
		if given {
			log.Warn().Msgf("flag --%s has no effect on a gateway, which verifies no users; give it to the members", name)
		}
	}
	memory := findMemory(&c)
	memory.say(log)
	defer memory.limitHeap(0)()
	files, err := fileLimit()
	if err != nil {
		return err
	}
	if err := c.openTLS(memory, log); err != nil {
		return err
	}
	defer c.credentials.close()
	clients, err := listen(ctx, "listen-client-urls", c.ListenClient)
	if err != nil {
		return err
	}
	g := gateway.Open(c.gateway(memory, log))
	stopChecks, err := c.serveChecks(ctx, g.Checks(), log)
	defer stopChecks()
	// Clients are answered from the beginning, if only that no member is known.
	var serving sync.WaitGroup
	ended := make(chan error, len(clients))
	limit := c.Limits.slots((files-reservedFiles)/2, clients) // every client may need a connection to a member
	for _, l := range clients {
		serving.Go(func() { ended <- g.Serve(l.withTLS(limit.limit(l), c.credentials)) })
	}
	if err == nil {
		err = c.followMembers(ctx, g, clients, ended, log)
	}
	err = errors.Join(err, notifySystemd("STOPPING=1"))
	drain, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	if e := g.Close(drain); e != nil {
		err = errors.Join(err, fmt.Errorf("closing the gateway: %w", e))
	}
	closeAll(clients) // a broken one is not the server's any more
	serving.Wait()
	return err
}

// followMembers finds the members and lets the gateway follow them until ctx
// ends, which is no error, or a listener breaks.
func (c *config) followMembers(ctx context.Context, g *gateway.Gateway, clients []port, ended <-chan error, log zerolog.Logger) error {
	peers, err := c.gatewayPeers(ctx, log)
	if err != nil {
		if ctx.Err() != nil {
			log.Info().Err(err).AnErr("reason", context.Cause(ctx)).Msg("stopped before the gateway had started")
			return nil
		}
		return err
	}
	g.Follow(peers)
	for _, l := range clients {
		l.announce(log)
	}
	// Whether there are members yet is /readyz's to say: a gateway may well
	// start before them.
	if err := notifySystemd("READY=1"); err != nil {
		log.Warn().Err(err).Msg("systemd was not told that the gateway is ready")
	}
	defer startWatchdog(func() {}, log)()
	select {
	case <-ctx.Done():
		log.Info().AnErr("reason", context.Cause(ctx)).Msg("stopping")
		c.delayShutdown(g.Drain, log)
		return nil
	case err = <-ended:
		return fmt.Errorf("serving clients ended: %w", err)
	}
}

func closeAll(listeners []port) {
	for _, l := range listeners {
		_ = l.Close() // those that were served are closed already
	}
}

// gatewayPeers returns the peer URLs to begin with: what the last run has left
// in the data directory, or what the flags say or lead to.
func (c *config) gatewayPeers(ctx context.Context, log zerolog.Logger) ([]string, error) {
	urls, err := gateway.SavedPeers(c.gatewayFile())
	if err != nil {
		return nil, err
	}
	if len(urls) > 0 {
		log.Info().Strs("peer-urls", urls).Msgf("the members are those in %s, not what flags say", c.gatewayFile())
		return urls, nil
	}
	peers, err := c.findMembers(ctx, log)
	if err != nil {
		return nil, err
	}
	var errs []error
	for _, p := range peers {
		for _, u := range p.URLs {
			if err := checkURL(u, toAdvertise); err != nil {
				errs = append(errs, fmt.Errorf("--initial-cluster: %w", err))
			}
			urls = append(urls, u)
		}
	}
	return urls, errors.Join(errs...)
}

func (c *config) gatewayFile() string { return filepath.Join(c.DataDir, "proxy", "cluster") }

// gateway returns the settings of the gateway.
func (c *config) gateway(m memory, log zerolog.Logger) gateway.Config {
	ms := func(n uint) time.Duration { return time.Duration(n) * time.Millisecond }
	return gateway.Config{
		Observer:     c.observer,
		Logger:       log,
		File:         c.gatewayFile(),
		ReadOnly:     c.Proxy == "readonly",
		CORS:         c.CORS,
		Hosts:        c.HostWhitelist,
		MemoryLimit:  m.limit,
		PeerTLS:      c.credentials.peers,
		ClientTLS:    c.credentials.outgoing,
		FailureWait:  ms(c.ProxyFailureWait),
		Refresh:      ms(c.ProxyRefresh),
		DialTimeout:  ms(c.ProxyDialTimeout),
		WriteTimeout: ms(c.ProxyWriteTimeout),
		ReadTimeout:  ms(c.ProxyReadTimeout),

		Limits: c.Limits.server(), Admission: c.Limits.admission(), BodyGrace: c.Limits.BodyTimeout,
	}
}
