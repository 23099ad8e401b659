package client

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/internal/util/timefmt"
)

// How long a member with default flags may work on a request before it responds,
// if only with an error.
const (
	raftWait     = 7 * time.Second  // for a quorum, or for minIndex
	pageWait     = 10 * time.Second // for one page of a listing or a search
	countWait    = 30 * time.Second
	passwordWait = 35 * time.Second // for the throttle, and then for bcrypt
	// changeWait is for a change of users, roles or members: several rounds of
	// raft, and the wait for members that are down.
	changeWait = 5 * raftWait
)

// limitWait aborts an attempt that has no response in time, unless stop is called
// before. The time is Timeout; for a request that can take a member longer, it
// goes on for as long as the member may need and responds to probes. last says
// that no other endpoint is left to try.
func (c *Client) limitWait(req *http.Request, endpoint *url.URL, last bool, abort context.CancelCauseFunc) (stop func()) {
	// Not the request's context, whose httptrace hooks would take a probe's response for the request's.
	ctx, cancel := context.WithCancel(context.Background())
	start, limit := time.Now(), c.config.Timeout+requestedWait(req)
	timer := time.AfterFunc(limit, func() {
		// Another member may have the quorum that this one lacks, but only a read can go there.
		path := healthPath
		if last || isWrite(req) {
			path = pingPath
		}
		end := start.Add(limit + c.workTime(req))
		for time.Now().Before(end) && c.responds(ctx, endpoint, path) && ctxtime.Sleep(ctx, min(probePause(), time.Until(end))) {
			limit = time.Since(start).Round(100 * time.Millisecond)
		}
		if ctx.Err() == nil {
			abort(fmt.Errorf("%s did not answer within %s", endpoint, limit))
		}
	})
	stopMonitor := func() {}
	if !last && canMove(req) {
		stopMonitor = c.onStall(endpoint, abort)
	}
	return func() {
		timer.Stop()
		cancel()
		stopMonitor()
	}
}

// probePause returns pingInterval with jitter. Probes take turns in a round-robin proxy. If each attempt made the
// same number of them, every retry could reach the same failed member.
func probePause() time.Duration {
	return pingInterval/4 + rand.N(3*pingInterval/2) //nolint:gosec // jitter
}

// requestedWait returns how long the request asks the server to wait before it responds.
func requestedWait(req *http.Request) time.Duration {
	d, _ := timefmt.ParseDuration(req.URL.Query().Get("timeout")) // the server rejects a malformed value
	return max(d, 0)
}

// workTime returns how much longer than Timeout a member that responds may take for the request.
func (c *Client) workTime(req *http.Request) (d time.Duration) {
	query := req.URL.Query()
	under := func(route string) bool { return strings.HasPrefix(req.URL.Path, route) }
	switch {
	case isWrite(req) && (under("/v2/auth") || under("/v2/members")):
		d = changeWait
	case isWrite(req):
		d = max(c.config.WriteTimeout-c.config.Timeout, 0)
	case query.Get("count") == "true", under("/v2/backup"):
		d = raftWait + countWait
	case query.Has("limit"), query.Has("maxBytes"), under("/v2/search"), under("/v2/history"), under("/v2/changes"), under("/v2/events"):
		d = raftWait + pageWait
	case query.Has("minIndex"):
		d = raftWait
	}
	// A long poll has its own time for the password. Behind a proxy, the probes would not show that it hangs.
	if c.config.Username != "" && !c.admitted.Load() && requestedWait(req) < silenceLimit {
		d += passwordWait
	}
	return d
}

// noteAdmission records that a member has checked the password, and so remembers it.
func (c *Client) noteAdmission(req *http.Request, resp *http.Response) {
	if strings.HasPrefix(req.URL.Path, "/v2/keys") {
		c.admitted.Store(resp.StatusCode != http.StatusUnauthorized && !isServerFailure(resp.StatusCode))
	}
}

// canMove reports whether any member gives the same response to a request, so that
// it can leave one that has stalled. A plain read stays for its Timeout, since
// the next member may not have seen the caller's last write. So does a write:
// a member that wakes up could apply it after its repetition and later ones.
func canMove(req *http.Request) bool {
	if isWrite(req) {
		return false
	}
	query := req.URL.RawQuery
	return !strings.HasPrefix(req.URL.Path, "/v2/keys") && !strings.HasPrefix(req.URL.Path, "/v2/search") ||
		strings.Contains(query, "quorum=true") || strings.Contains(query, "wait=true") || strings.Contains(query, "minIndex=")
}
