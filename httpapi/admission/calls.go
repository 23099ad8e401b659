package admission

import (
	"net/http"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

// EnterCall is Concurrency and AllowRate for a gRPC call from an address with its port. Unless it rejects the
// call, LeaveCall must follow with the same arguments. isAlone says that the connection has no other call or stream.
func (l *Limiter) EnterCall(rt *route.Route, remote string, isAlone bool) *apierror.Error {
	if address := hostOf(remote); l.limits.Rate > 0 && l.rate.OnLimit(reply.Discard{}, new(http.Request), "address "+address) {
		return exceeded(apierror.TooManyRequests, "address "+address+tooFast, l.limits.Rate)
	}
	rejected := l.admit(remote, callClaim(rt, isAlone))
	if rejected != nil && rt.Waits == route.Never {
		rejected.Disconnect = false // the client's other calls need the connection
	}
	return rejected
}

// LeaveCall ends what EnterCall has begun.
func (l *Limiter) LeaveCall(rt *route.Route, remote string, isAlone bool) {
	l.release(remote, callClaim(rt, isAlone))
}

func callClaim(rt *route.Route, isAlone bool) claim {
	if rt.Waits != route.Never {
		return claimOf(rt.Pattern)
	}
	c := claim{load: load{requests: 1, bytes: callBytes}}
	if isAlone {
		c.load.connections = 1
	}
	return c
}
