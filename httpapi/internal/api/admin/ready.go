package admin

import (
	"net/http"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/httpserver"
)

// readiness has the httpserver.Check.Failure of each condition of a member's /readyz.
type readiness struct {
	shutdown, started, leader, quorum, disk, corruption, learner func() string

	leaving bool
}

// serve responds to /readyz and its checks. A learner is ready, because it serves all requests.
func (c *readiness) serve(w http.ResponseWriter, r *http.Request) {
	httpserver.ServeProbe(w, r,
		httpserver.Check{Name: "shutdown", Failure: c.shutdown},
		httpserver.Check{Name: "started", Failure: c.started, PartOf: httpserver.LinearizableRead},
		httpserver.Check{Name: "leader", Failure: c.leader, PartOf: httpserver.LinearizableRead},
		httpserver.Check{Name: "quorum", Failure: c.quorum, PartOf: httpserver.LinearizableRead},
		httpserver.Check{Name: "disk", Failure: c.disk, Optional: httpserver.MayKill(r)},
		httpserver.Check{Name: "staying", Failure: httpserver.Unless(!c.leaving, beingRemoved), Optional: httpserver.MayKill(r), Quiet: true},
		httpserver.Check{Name: httpserver.DataCorruption, Failure: c.corruption, Quiet: true},
		httpserver.Check{Name: httpserver.NonLearner, Failure: c.learner, Optional: true, Quiet: true},
		httpserver.Check{Name: httpserver.SerializableRead, Failure: httpserver.Pass, Quiet: true}, // a member whose store fails exits
	)
}

// handleReady serves /readyz: whether clients should be sent to this member, and if not, why.
func (s *Server) handleReady(w http.ResponseWriter, r *http.Request) {
	_, hasLeader := s.backend.Leader()
	c := readiness{
		shutdown: httpserver.Unless(!s.config.ShuttingDown(), "the server is shutting down"),
		started:  httpserver.Unless(s.backend.CaughtUp(), "the member has not caught up with its cluster since it started"),
		leader:   httpserver.Unless(hasLeader, "the cluster has no leader"),
		quorum: func() string {
			if err := s.healthy(r.Context()); err != nil {
				return "no quorum: " + strings.ReplaceAll(err.Error(), "\n", "; ")
			}
			return ""
		},
		disk:       httpserver.Unless(!s.backend.ReadOnly(), lowDisk),
		corruption: httpserver.Unless(s.alarm(nil) != pb.AlarmType_CORRUPT.String(), "alarm activated: CORRUPT"),
		learner:    httpserver.Unless(!s.isLearner() && !s.awaitsVote(r), "not supported for learner"),
		leaving:    s.backend.Leaving(),
	}
	c.serve(w, r)
}

func (s *Server) isLearner() bool {
	return slices.ContainsFunc(s.backend.Members(), func(m cluster.Member) bool { return m.IsLearner && m.ID == s.backend.Status().ID })
}

// awaitsVote reports whether some group has yet to apply the member's promotion. Status reads the disk, so only a
// request that names the check pays for it.
func (s *Server) awaitsVote(r *http.Request) bool {
	if !strings.Contains(r.URL.RequestURI(), httpserver.NonLearner) {
		return false
	}
	status := s.backend.Status()
	lacks := func(voters []uint64) bool { return len(voters) > 0 && !slices.Contains(voters, status.ID) }
	return lacks(status.Meta.Voters) ||
		slices.ContainsFunc(status.Groups, func(g cluster.GroupStatus) bool { return lacks(g.Voters) }) ||
		slices.ContainsFunc(status.Added, func(g cluster.AddedStatus) bool { return lacks(g.Voters) })
}
