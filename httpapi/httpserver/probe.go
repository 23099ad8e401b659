package httpserver

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/witan-kv/witan/httpapi/internal/route"
)

// This file responds to /livez and /readyz, and to the single checks below them, for members and gateways.
//
// The two probes respond in JSON. A single check responds in etcd's plain text.

// The names of etcd's checks.
const (
	SerializableRead = "serializable_read"
	LinearizableRead = "linearizable_read"
	DataCorruption   = "data_corruption"
	NonLearner       = "non_learner"
)

// Check is one condition of a probe.
type Check struct {
	Name string
	// PartOf is the check of etcd that covers this one, if any. A request may use either name.
	PartOf string
	// Failure says why the condition does not hold, or returns "". It is called only if the request asks for the check.
	Failure func() string

	// Optional checks fail their probe only with ?include=NAME.
	Optional bool
	// Quiet checks are listed by ?verbose only if they fail.
	Quiet bool
}

func (c Check) isIn(names ...string) bool {
	return slices.Contains(names, c.Name) || c.PartOf != "" && slices.Contains(names, c.PartOf)
}

// Unless returns a Failure that gives the reason unless ok.
func Unless(ok bool, reason string) func() string {
	if ok {
		return Pass
	}
	return func() string { return reason }
}

// Pass is the Failure of a condition that always holds.
func Pass() string { return "" }

// Live responds to /livez and its check. It checks only that the process serves requests: a restart does
// not repair a lost quorum, and a member whose disk fails exits.
func Live(w http.ResponseWriter, r *http.Request) {
	ServeProbe(w, r, Check{Name: "serving", PartOf: SerializableRead, Failure: Pass})
}

// SingleCheck returns the check that a path such as /readyz/quorum names, or "". The path must be clean, so that it
// cannot lead to another route.
func SingleCheck(urlPath string) string {
	if dir, name := path.Split(urlPath); (dir == "/livez/" || dir == "/readyz/") && name != "." && name != ".." {
		return name
	}
	return ""
}

// ServeProbe responds with 200 if the checks that r asks for pass, and otherwise with 503 and the reasons.
func ServeProbe(w http.ResponseWriter, r *http.Request, checks ...Check) {
	query := r.URL.Query()
	verbose := query.Has("verbose") && query.Get("verbose") != "false"
	if name := SingleCheck(path.Clean(r.URL.Path)); name != "" {
		serveSingle(w, r, name, verbose, checks)
		return
	}
	status, body := http.StatusOK, report{Status: "ok"}
	for _, c := range checks {
		if c.isIn(query["exclude"]...) { // as in etcd, an unknown name is no error: another release may have it
			continue
		}
		res := result{Name: c.Name, Status: "ok", Reason: c.Failure()}
		if res.Reason != "" {
			res.Status = "failed"
		}
		if res.Reason != "" && (!c.Optional || c.isIn(query["include"]...)) {
			status, body.Status = http.StatusServiceUnavailable, "failed"
			body.Reasons = append(body.Reasons, res.Reason)
		}
		if verbose && (res.Reason != "" || !c.Quiet) {
			body.Checks = append(body.Checks, res)
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client is gone
}

// report is the body of /livez and /readyz.
type report struct {
	Status  string   `json:"status"`
	Reasons []string `json:"reasons,omitempty"`
	Checks  []result `json:"checks,omitempty"`
}

type result struct {
	Name   string `json:"name"`
	Status string `json:"status"`
	Reason string `json:"reason,omitempty"`
}

func serveSingle(w http.ResponseWriter, r *http.Request, name string, verbose bool, checks []Check) {
	var known bool
	var reasons []string
	for _, c := range checks {
		if !c.isIn(name) {
			continue
		}
		known = true
		if reason := c.Failure(); reason != "" && !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
	}
	switch {
	case !known:
		http.NotFound(w, r)
	case len(reasons) > 0:
		http.Error(w, "[-]"+name+" failed: "+strings.Join(reasons, "; ")+"\n", http.StatusServiceUnavailable)
	default:
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		if verbose {
			fmt.Fprintf(w, "[+]%s ok\n", name) //nolint:gosec // the name is that of a check
		}
		fmt.Fprintln(w, "ok")
	}
}

// Checks restricts h to the paths of IsCheck. It is for a monitoring address, whose clients must
// not reach the keys.
func Checks(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !IsCheck(r.URL.Path) {
			http.Error(w, "only /metrics, /health, /livez, /readyz and /version are served here", http.StatusNotFound)
			return
		}
		h.ServeHTTP(w, r.WithContext(context.WithValue(atMetricsURL(r.Context()), anyHost{}, true))) // probes come by IP address
	})
}

// IsCheck reports whether path is a health check, /version or /metrics.
func IsCheck(path string) bool {
	return route.Named(path).Exempt || SingleCheck(path) != ""
}
