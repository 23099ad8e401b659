package httpapi

import (
	"github.com/witan-kv/witan/httpapi/internal/uses"
	"github.com/witan-kv/witan/store"
)

// ObserveQueues adds the depth of queues and the lag of subscribers to /metrics. That route is public, so
// it shows only the queues and topics that user may read; "" is the guest. Call it once, after Start.
func (s *Server) ObserveQueues(user string) {
	c := uses.Config{Memory: s.memory, Now: s.config.Now, Closing: s.closing}
	s.config.Observer.Register(uses.NewMetrics(s.backend, c, func(dir store.Key) bool {
		return s.guard.LastKnownGrant(user).Reads(dir).Below
	}))
}
