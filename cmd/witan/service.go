package main

import (
	"context"
	"errors"
	"math"
	"net"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/discovery"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/cmd/witan/internal/memlimit"
	"github.com/witan-kv/witan/cmd/witan/internal/systemd"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/observe"
)

// drainTime is how long requests in progress may take during shutdown.
const drainTime = 5 * time.Second

// service holds the state that a member and a gateway both need.
type service struct {
	cfg         *config.Config // validated
	log         zerolog.Logger
	observer    *observe.Observer      // set by startObserver
	credentials *credentials           // set by openTLS
	memoryGuard *admission.MemoryGuard // set by serve
	resolver    *net.Resolver          // for --discovery-srv; nil except in tests
}

// serve runs a member or a gateway. It returns nil when ctx ends.
func (s *service) serve(ctx context.Context) error {
	s.log.Info().Str("version", version).Str("commit", commit).Str("data-dir", s.cfg.AbsDataDir()).Msg("witan starts")
	stopObserver, err := s.startObserver()
	if err != nil {
		return err
	}
	defer stopObserver()
	s.memoryGuard = admission.NewMemoryGuard(int(memlimit.MaxHeap(s.cfg.MemoryBytes)), admission.ReadRuntime, s.log)
	s.observer.Register(s.memoryGuard)
	grpcLog.to.Store(new(s.log))
	if s.cfg.IsGateway() {
		return s.runGateway(ctx)
	}
	m, err := s.openMember(ctx)
	if errors.Is(err, discovery.ErrFull) && s.cfg.DiscoveryFallback == "proxy" {
		s.log.Warn().Err(err).Msg("discovery cluster full, falling back to proxy")
		s.cfg.Proxy = "on"
		return s.runGateway(ctx)
	}
	if err != nil {
		if ctx.Err() != nil {
			s.log.Info().Err(err).AnErr("reason", context.Cause(ctx)).Msg("stopped before the member had started")
			return nil // a requested stop is not a failure
		}
		if m.removed {
			s.logRemoved()
			return nil
		}
		return err
	}
	m.announce()
	// Status takes locks of raft, the stores and the watchers, so a deadlock there blocks it.
	stopWatchdog := systemd.StartWatchdog(func() { m.node.Status() }, s.log)
	err = m.wait(ctx)
	stopWatchdog()
	return errors.Join(err, m.close())
}

// startObserver sets s.observer and replaces s.log with the observer's logger. stop sends the last
// traces.
func (s *service) startObserver() (stop func(), err error) {
	settings := observe.Config{Logger: s.log, AccessLog: s.cfg.AccessLog, Version: version, Commit: commit}
	stop = func() {}
	if s.cfg.TraceEndpoint != "" {
		settings.Tracer, stop, err = observe.StartTracing(observe.TracingConfig{
			Endpoint: s.cfg.TraceEndpoint, SampleRatio: s.cfg.TraceSampleRatio, Instance: s.cfg.Name, Version: version, Logger: s.log,
		})
		if err != nil {
			return nil, err
		}
	}
	s.observer = observe.New(settings)
	s.log = s.observer.Logger()
	return stop, nil
}

// delayShutdown drains a member or a gateway for --shutdown-delay.
func (s *service) delayShutdown(drain func(time.Duration)) {
	if s.cfg.ShutdownDelay > 0 {
		s.log.Info().Stringer("shutdown-delay", s.cfg.ShutdownDelay).Msg("no longer ready; waiting for clients to move to other servers")
		drain(s.cfg.ShutdownDelay)
	}
}

func serverLimits(c *config.Config) httpserver.Limits {
	l := &c.Limits
	minTime, interval, timeout := c.GRPC.Pings()
	return httpserver.Limits{
		HeaderTimeout: l.HeaderTimeout, IdleTimeout: l.IdleTimeout, WriteTimeout: l.WriteTimeout,
		MaxHeaderBytes: l.HeaderBytes, MaxBodyBytes: l.BodyBytes, MaxBufferBytes: int64(l.BufferBytes),
		MaxRequestBytes: c.GRPC.RequestLimit(), MaxConcurrentStreams: uint32(min(c.GRPC.Streams, math.MaxUint32)),
		PingMinTime: minTime, PingInterval: interval, PingTimeout: timeout,
	}
}

func (s *service) admissionLimits() admission.Limits {
	l := &s.cfg.Limits
	return admission.Limits{InFlight: l.InFlight, InFlightPerAddress: l.InFlightPerAddress, Watches: l.Watches, Rate: l.Rate, Memory: s.memoryGuard}
}

func milliseconds(n uint) time.Duration { return time.Duration(n) * time.Millisecond }
