package nameserver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/miekg/dns"

	"github.com/witan-kv/witan/internal/service"
)

const (
	// rebuildInterval is the least time between two zones. All changes within it cost one rebuild.
	rebuildInterval = 200 * time.Millisecond

	// retryInterval is the time between a failure and the next attempt.
	retryInterval = 500 * time.Millisecond

	// failuresToLog keeps a short failure out of the log, such as that of a gateway which knows no member yet.
	failuresToLog = 4

	// maxLoggedNames bounds a warning about services.
	maxLoggedNames = 10
)

// Source supplies the services that the user of DNS may read. One goroutine uses it.
type Source interface {
	// Next returns the services: at once on the first call and after an error, and otherwise when they
	// may have changed.
	Next(ctx context.Context) (service.Listing, error)
}

// errRejected is the error of a Source whose user may read no service. Unlike a failure, it ends the
// responds from the last listing.
var errRejected = errors.New("no service may be read")

func rejectedUser(user, why string) error {
	if user == "" {
		return fmt.Errorf("%w: the guest %s", errRejected, why)
	}
	return fmt.Errorf("%w: the user %q %s", errRejected, user, why)
}

// Follow responds from the listings of source until Close. Call it once.
func (s *Server) Follow(source Source) {
	s.work.Go(func() {
		failures := 0 // in a row
		for {
			listing, err := source.Next(s.closing)
			pause := retryInterval
			switch {
			case s.closing.Err() != nil:
				return
			case err == nil:
				s.publish(listing, failures >= failuresToLog)
				failures, pause = 0, rebuildInterval
			case errors.Is(err, errRejected):
				if s.state.Swap(&state{rcode: dns.RcodeRefused}).rcode != dns.RcodeRefused {
					s.log.Warn().Err(err).Msg("DNS refuses all queries")
				}
				failures = 0
			default:
				if failures++; failures == failuresToLog {
					s.log.Warn().Err(err).Msg("DNS cannot read the services, and answers as before")
				}
			}
			s.sleep(pause)
		}
	})
}

// publish responds from a listing from now on. recovered is set if a failure has been logged since the last.
func (s *Server) publish(listing service.Listing, recovered bool) {
	z := newZone(s.domain, s.self, listing)
	old := s.state.Swap(&state{zone: z}).zone
	if old == nil || recovered {
		s.log.Info().Int("services", len(listing.Services)).Msg("DNS has the current services")
	}
	if len(z.leftOut) > 0 && (old == nil || !slices.Equal(old.leftOut, z.leftOut)) {
		s.log.Warn().Int("count", len(z.leftOut)).Strs("services", z.leftOut[:min(len(z.leftOut), maxLoggedNames)]).
			Msg("DNS leaves out services whose names are not DNS labels")
	}
}

// sleep waits for d, or until Close.
func (s *Server) sleep(d time.Duration) {
	select {
	case <-time.After(d):
	case <-s.closing.Done():
	}
}
