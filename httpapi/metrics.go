package httpapi

import "github.com/witan-kv/witan/store"

// ObserveQueues adds the depth of queues and the lag of subscribers to /metrics. That route is public, so
// it shows only the queues and topics that user may read; "" is the guest. Call it once, after Start.
func (s *Server) ObserveQueues(user string) {
	s.config.Observer.Register(s.uses.Metrics(func(dir store.Key) bool {
		return s.guard.LastKnownGrant(user).Reads(dir).Below
	}))
}
