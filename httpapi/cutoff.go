package httpapi

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/api/admin"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/auth/password"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/grpcserver"
)

// This file serves backups while a member that has restarted cannot finish its start, for want of a quorum.

// earlyBackups are the handlers for that. They are those of a member that has started.
type earlyBackups struct {
	guard  *access.Guard
	router *router
	calls  grpcserver.Handler
}

// isForBackup reports whether a client needs the route to get a backup.
func isForBackup(rt *route.Route) bool { return rt.Backup || rt.Login }

// Opened lets a Server from NewStartingServer give backups of n while that is cut off from its quorum. It is
// for cluster.Config.Opened.
func (s *Server) Opened(n *cluster.Node) {
	clusterID := []string{strconv.FormatUint(n.ClusterID(), 16)}
	failures, passwords := reply.NewReporter(s.log, classify), password.NewChecker(s.config.BcryptCost)
	guard := s.newGuard(n, clusterID, failures, passwords)
	calls, _, handlers := s.newV3(n, guard, failures, passwords)
	handlers[admin.BackupPath] = admin.Backups(n, admin.Config{Logger: s.log, Failures: failures, ClusterID: clusterID, Backups: s.backups})
	s.early.Store(&earlyBackups{guard: guard, calls: calls, router: newRouter(handlers, func(rt *route.Route, method string, h http.HandlerFunc) http.Handler {
		if h == nil || !isForBackup(rt) {
			return nil
		}
		return s.chain(guard, rt, method, h)
	})})
}

// A request for a backup waits so long for a member that is starting to find out whether it is cut off.
const (
	verdictElections = 2
	verdictProbe     = 2 * time.Second // the time-out of a connection to another member
	verdictPoll      = 50 * time.Millisecond
)

// earlyFor returns what serves a route before Start, or nil. It returns nil at once when Start is called.
func (s *Server) earlyFor(ctx context.Context, rt *route.Route) *earlyBackups {
	if s.early.Load() == nil || !isForBackup(rt) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, verdictElections*s.config.ElectionTimeout+verdictProbe)
	defer cancel()
	for s.calls.Load() == nil && s.closing.Err() == nil && ctx.Err() == nil {
		if e := s.early.Load(); e.guard.CutOff() {
			return e
		}
		if rt.Login {
			break // most logins are for other things, and should go to another member
		}
		time.Sleep(verdictPoll)
	}
	return nil
}

// serveEarly serves a request of HTTP/1 for a backup before Start, and reports whether it could.
func (s *Server) serveEarly(w http.ResponseWriter, r *http.Request) bool {
	var chain http.Handler
	starting := s.router.Load()
	if e := s.earlyFor(r.Context(), route.Of(r)); e != nil {
		chain = e.router.chainOf(r)
	} else if started := s.router.Load(); started != starting {
		chain = started.chainOf(r)
	}
	if chain != nil {
		chain.ServeHTTP(w, r)
	}
	return chain != nil
}
