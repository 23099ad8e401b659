package admission

import (
	"net/http"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

// EnterCall is Concurrency and AllowRate for a gRPC call from an IP address. Unless it rejects the call,
// LeaveCall must follow.
//
// A stream with many requests is not a watch itself: each watch in it counts. But there may be no more such
// streams than watches.
func (l *Limiter) EnterCall(rt *route.Route, address string) *apierror.Error {
	if l.limits.Rate > 0 && l.rate.OnLimit(reply.Discard{}, new(http.Request), "address "+address) {
		return exceeded(apierror.TooManyRequests, "address "+address+tooFast, l.limits.Rate)
	}
	var open int
	switch {
	case rt.Streams:
		open = int(l.streams.Add(1))
	case rt.Waits != route.Never:
		open = int(l.watches.Add(1)) + l.parked()
	default:
		if reason, limit := l.enter(address); reason != "" {
			return exceeded(apierror.Unavailable, reason, limit)
		}
	}
	if exceeds(open, l.limits.Watches) {
		l.LeaveCall(rt, address)
		return exceeded(apierror.Unavailable, tooManyWatches, l.limits.Watches)
	}
	return nil
}

// LeaveCall ends what EnterCall has begun.
func (l *Limiter) LeaveCall(rt *route.Route, address string) {
	switch {
	case rt.Streams:
		l.streams.Add(-1)
	case rt.Waits != route.Never:
		l.watches.Add(-1)
	default:
		l.leave(address)
	}
}

// OpenWatch counts one watch of a stream. Unless it rejects the watch, CloseWatch must follow.
func (l *Limiter) OpenWatch() *apierror.Error {
	if exceeds(int(l.watches.Add(1))+l.parked(), l.limits.Watches) {
		l.CloseWatch()
		return exceeded(apierror.Unavailable, tooManyWatches, l.limits.Watches)
	}
	return nil
}

// CloseWatch ends what OpenWatch has begun.
func (l *Limiter) CloseWatch() { l.watches.Add(-1) }
