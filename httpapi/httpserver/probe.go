package httpserver

import (
	"context"
	"net/http"

	"github.com/witan-kv/witan/httpapi/internal/probe"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

// Check is the result of one condition of /livez or /readyz.
type Check struct {
	Name    string
	Failure string // why the condition does not hold; empty if it does
}

// Require returns a check that has failed, for the given reason, unless ok.
func Require(name string, ok bool, failure string) Check {
	if ok {
		failure = ""
	}
	return Check{name, failure}
}

// WriteProbe responds with 200 if all checks have passed, and otherwise with 503
// and the reasons. With ?verbose the response lists every check. ?exclude=NAME leaves a check
// out, and a path such as /readyz/NAME asks for that check alone.
func WriteProbe(w http.ResponseWriter, r *http.Request, checks ...Check) {
	all := make([]probe.Check, len(checks))
	for i, c := range checks {
		all[i] = probe.Check{Name: c.Name, Failure: func() string { return c.Failure }}
	}
	probe.Serve(w, r, all...)
}

// Live responds to /livez. It checks only that the process serves requests: a
// restart does not repair a lost quorum, and a member whose disk fails exits.
func Live(w http.ResponseWriter, r *http.Request) { probe.Live(w, r) }

// Checks restricts h to the paths of IsCheck. It is for a monitoring address, whose clients must
// not reach the keys.
func Checks(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !IsCheck(r.URL.Path) {
			http.Error(w, "only /metrics, /health, /livez, /readyz and /version are served here", http.StatusNotFound)
			return
		}
		h.ServeHTTP(w, r.WithContext(context.WithValue(probe.AtMetricsURL(r.Context()), anyHost{}, true))) // probes come by IP address
	})
}

// IsCheck reports whether path is a health check, /version or /metrics.
func IsCheck(path string) bool {
	return route.Named(path).Exempt || probe.Single(path) != ""
}
