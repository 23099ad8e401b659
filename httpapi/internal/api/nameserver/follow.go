package nameserver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/miekg/dns"

	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

const (
	// All changes during the pause after a read cost one more read. It lasts pauseFactor times as long as that
	// read did, and at most maxPause. So frequent changes of a large service do not take a whole processor.
	pauseFactor = 20
	maxPause    = 200 * time.Millisecond

	// retryInterval is the time between a failure and the next attempt.
	retryInterval = 500 * time.Millisecond

	// failuresToLog keeps a short failure out of the log, such as that of a gateway which knows no member yet.
	failuresToLog = 4

	// readsPerMaxStale is how often within MaxStale a Source reads services that do not change. The
	// rest of that time is left for an election.
	readsPerMaxStale = 5

	// maxLoggedNames bounds a warning about services.
	maxLoggedNames = 10
)

// Source supplies the services that the user of DNS may read. One goroutine uses it.
type Source interface {
	// Next returns all services at once on the first call and after an error, and otherwise returns when some
	// may have changed. If confirmAfter is not 0, it waits no longer than that, and reads with a quorum.
	Next(ctx context.Context, confirmAfter time.Duration) (Snapshot, error)
}

// Snapshot is the services at one moment.
type Snapshot struct {
	service.Listing

	// Remote means that it came from a member that many gateways may ask, so the pause after it is maxPause.
	Remote bool

	// AsOf is a time before the read began. So a read with a quorum has every change that was
	// committed by then, even if the member lags or wrongly thinks that it leads.
	AsOf time.Time
}

// errRejected is the error of a Source whose user may read no service. Unlike a failure, it ends the
// responses from the last listing.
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
		failures, stale := 0, false // in a row; whether it has been logged that they outlast MaxStale
		for {
			snapshot, err := source.Next(s.closing, s.config.MaxStale/readsPerMaxStale)
			pause := retryInterval
			switch {
			case err != nil && s.closing.Err() != nil: // a Source holds nothing after an error
				return
			case err == nil:
				s.publish(snapshot, stale || failures >= failuresToLog)
				failures, stale, pause = 0, false, maxPause
				if snapshot.Partial && !snapshot.Remote {
					pause = min(pauseFactor*time.Since(snapshot.AsOf), maxPause)
				}
			case errors.Is(err, errRejected):
				if s.state.Swap(&state{rcode: dns.RcodeRefused}).rcode != dns.RcodeRefused {
					s.log.Warn().Err(err).Msg("DNS refuses all queries")
				}
				failures = 0
			case s.isStale(s.state.Load()):
				if !stale {
					s.log.Warn().Err(err).Msg("DNS answers SERVFAIL, because its services are older than --dns-max-stale")
				}
				stale = true
			default:
				if failures++; failures == failuresToLog {
					s.log.Warn().Err(err).Msg("DNS cannot read the services, and answers as before")
				}
			}
			ctxtime.Sleep(s.closing, pause)
		}
	})
}

// publish responds from a snapshot from now on. recovered is set if a failure has been logged since the last.
func (s *Server) publish(snapshot Snapshot, recovered bool) {
	z := s.state.Load().zone
	first := z == nil
	if first {
		z = newZone(s.config, s.self)
	}
	leftOutChanged := z.update(snapshot)
	s.state.Store(&state{zone: z, asOf: snapshot.AsOf})
	if first || recovered {
		s.log.Info().Int("services", len(snapshot.Services)).Msg("DNS has the current services")
	}
	if leftOutChanged && len(z.leftOut) > 0 {
		names := slices.Sorted(maps.Keys(z.leftOut))
		s.log.Warn().Int("count", len(names)).Strs("services", names[:min(len(names), maxLoggedNames)]).
			Msg("DNS leaves out services whose names are not DNS labels")
	}
}
