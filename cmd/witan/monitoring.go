package main

import (
	"flag"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/httpapi/tracing"
)

func (t *flagTable) defineMonitoring(c *config) {
	t.section("Monitoring and shutdown", ours, func(s *flag.FlagSet) {
		s.BoolVar(&c.AccessLog, "access-log", c.AccessLog, "log every request, with its X-Request-Id")
		s.StringVar(&c.TraceEndpoint, "trace-endpoint", c.TraceEndpoint, "OTLP/HTTP collector for traces, such as http://localhost:4318 (default no tracing)")
		s.Float64Var(&c.TraceSampleRatio, "trace-sample-ratio", c.TraceSampleRatio, "share of requests that begin a trace, 0 to 1")
		s.DurationVar(&c.ShutdownDelay, "shutdown-delay", c.ShutdownDelay, "how long to keep serving after a signal to stop, while /readyz fails, such as 5s")
	})
}

// startObserver sets c.observer, whose logger is to be used from then on. stop
// sends the last traces.
func (c *config) startObserver(log zerolog.Logger) (stop func(), err error) {
	settings := observe.Config{Logger: log, AccessLog: c.AccessLog, Version: version, Commit: commit}
	stop = func() {}
	if c.TraceEndpoint != "" {
		settings.Tracer, stop, err = tracing.Start(tracing.Config{
			Endpoint: c.TraceEndpoint, SampleRatio: c.TraceSampleRatio, Instance: c.Name, Version: version, Logger: log,
		})
		if err != nil {
			return nil, err
		}
	}
	c.observer = observe.New(settings)
	return stop, nil
}

// delayShutdown drains a member or a gateway for --shutdown-delay.
func (c *config) delayShutdown(drain func(time.Duration), log zerolog.Logger) {
	if c.ShutdownDelay > 0 {
		log.Info().Stringer("shutdown-delay", c.ShutdownDelay).Msg("no longer ready; waiting for clients to move to other servers")
		drain(c.ShutdownDelay)
	}
}
