package main

import (
	"context"
	"log"
	"net/http"
	"time"

	"github.com/rs/zerolog"
)

// maxChecks is how many connections of monitors and supervisors are open at once at each address.
const maxChecks = 16

// serveChecks answers /health and its like with h at the URLs of
// --listen-metrics-urls until it is stopped.
func (c *config) serveChecks(ctx context.Context, h http.Handler, logger zerolog.Logger) (stop func(), err error) {
	listeners, err := listen(ctx, "listen-metrics-urls", c.ListenMetrics)
	if err != nil {
		return func() {}, err
	}
	server := &http.Server{
		Handler: h, ReadHeaderTimeout: 5 * time.Second, WriteTimeout: 10 * time.Second, IdleTimeout: time.Minute,
		ErrorLog: log.New(logger, "", 0), // or it would write plain lines between those in JSON
	}
	for _, l := range listeners {
		// It ends when it is closed; a listener that breaks is not worth the member.
		go func() { _ = server.Serve(l.withTLS(make(slots, maxChecks).limit(l), c.credentials)) }()
	}
	return func() { _ = server.Close() }, nil
}
