package httpapi

import (
	"github.com/witan-kv/witan/httpapi/internal/api/services"
	"github.com/witan-kv/witan/store"
)

// ObserveQueues adds the depth of queues, the lag of subscribers and the instances of services to /metrics. That
// route is public, so it shows only the names that user may read; "" is the guest. Call it once, after Start.
func (s *Server) ObserveQueues(user string) {
	s.config.Observer.Register(s.uses.Metrics(func(dir store.Key) bool {
		return s.guard.LastKnownGrant(user).Reads(dir).Below
	}))
	s.config.Observer.Register(services.NewMetrics(s.closing, s.services, user, s.log))
}
