package main

import (
	"flag"
	"time"

	"github.com/rs/zerolog"
)

func (t *flagTable) defineMonitoring(c *config) {
	t.section("Monitoring and shutdown", ours, func(s *flag.FlagSet) {
		s.DurationVar(&c.ShutdownDelay, "shutdown-delay", c.ShutdownDelay, "how long to keep serving after a signal to stop, while /readyz fails, such as 5s")
	})
}

// delayShutdown drains a member or a gateway for --shutdown-delay.
func (c *config) delayShutdown(drain func(time.Duration), log zerolog.Logger) {
	if c.ShutdownDelay > 0 {
		log.Info().Stringer("shutdown-delay", c.ShutdownDelay).Msg("no longer ready; waiting for clients to move to other servers")
		drain(c.ShutdownDelay)
	}
}
