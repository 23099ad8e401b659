package httpserver

import (
	"context"
	"encoding/json"
	"net/http"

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

// probe is the body of /livez and /readyz.
type probe struct {
	Status  string        `json:"status"`
	Reasons []string      `json:"reasons,omitempty"`
	Checks  []checkResult `json:"checks,omitempty"`
}

type checkResult struct {
	Name   string `json:"name"`
	Status string `json:"status"`
	Reason string `json:"reason,omitempty"`
}

// WriteProbe responds with 200 if all checks have passed, and otherwise with 503
// and the reasons. With ?verbose the response lists every check.
func WriteProbe(w http.ResponseWriter, r *http.Request, checks ...Check) {
	query := r.URL.Query()
	verbose := query.Has("verbose") && query.Get("verbose") != "false"
	status, body := http.StatusOK, probe{Status: "ok"}
	for _, c := range checks {
		result := checkResult{c.Name, "ok", c.Failure}
		if c.Failure != "" {
			status, body.Status, result.Status = http.StatusServiceUnavailable, "failed", "failed"
			body.Reasons = append(body.Reasons, c.Failure)
		}
		if verbose {
			body.Checks = append(body.Checks, result)
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client is gone
}

// Live responds to /livez. It checks only that the process serves requests: a
// restart does not repair a lost quorum, and a member whose disk fails exits.
func Live(w http.ResponseWriter, r *http.Request) { WriteProbe(w, r, Check{Name: "serving"}) }

// Checks restricts h to the paths of IsCheck. It is for a monitoring address, whose clients must
// not reach the keys.
func Checks(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !IsCheck(r.URL.Path) {
			http.Error(w, "only /metrics, /health, /livez, /readyz and /version are served here", http.StatusNotFound)
			return
		}
		h.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), anyHost{}, true))) // probes come by IP address
	})
}

// IsCheck reports whether path is a health check, /version or /metrics.
func IsCheck(path string) bool {
	return route.Named(path).Exempt
}
