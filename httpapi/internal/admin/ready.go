package admin

import (
	"net/http"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/probe"
)

// readiness has the probe.Check.Failure of each condition of a member's /readyz.
type readiness struct {
	shutdown, started, leader, quorum, disk, corruption, learner func() string

	leaving bool
}

// serve responds to /readyz and its checks. A learner is ready, because it serves all requests.
func (c *readiness) serve(w http.ResponseWriter, r *http.Request) {
	probe.Serve(w, r,
		probe.Check{Name: "shutdown", Failure: c.shutdown},
		probe.Check{Name: "started", Failure: c.started, PartOf: probe.LinearizableRead},
		probe.Check{Name: "leader", Failure: c.leader, PartOf: probe.LinearizableRead},
		probe.Check{Name: "quorum", Failure: c.quorum, PartOf: probe.LinearizableRead},
		probe.Check{Name: "disk", Failure: c.disk, Optional: probe.MayKill(r)},
		probe.Check{Name: "staying", Failure: probe.Unless(!c.leaving, beingRemoved), Optional: probe.MayKill(r), Quiet: true},
		probe.Check{Name: probe.DataCorruption, Failure: c.corruption, Quiet: true},
		probe.Check{Name: probe.NonLearner, Failure: c.learner, Optional: true, Quiet: true},
		probe.Check{Name: probe.SerializableRead, Failure: probe.Pass, Quiet: true}, // a member whose store fails exits
	)
}

// handleReady serves /readyz: whether clients should be sent to this member, and if not, why.
func (s *Server) handleReady(w http.ResponseWriter, r *http.Request) {
	_, hasLeader := s.backend.Leader()
	c := readiness{
		shutdown: probe.Unless(!s.config.ShuttingDown(), "the server is shutting down"),
		started:  probe.Unless(s.backend.CaughtUp(), "the member has not caught up with its cluster since it started"),
		leader:   probe.Unless(hasLeader, "the cluster has no leader"),
		quorum: func() string {
			if err := s.healthy(r.Context()); err != nil {
				return "no quorum: " + strings.ReplaceAll(err.Error(), "\n", "; ")
			}
			return ""
		},
		disk:       probe.Unless(!s.backend.ReadOnly(), lowDisk),
		corruption: probe.Unless(s.alarm(nil) != pb.AlarmType_CORRUPT.String(), "alarm activated: CORRUPT"),
		learner:    probe.Unless(!s.isLearner() && !s.awaitsVote(r), "not supported for learner"),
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
	if !strings.Contains(r.URL.RequestURI(), probe.NonLearner) {
		return false
	}
	status := s.backend.Status()
	lacks := func(voters []uint64) bool { return len(voters) > 0 && !slices.Contains(voters, status.ID) }
	return lacks(status.Meta.Voters) ||
		slices.ContainsFunc(status.Groups, func(g cluster.GroupStatus) bool { return lacks(g.Voters) }) ||
		slices.ContainsFunc(status.Added, func(g cluster.AddedStatus) bool { return lacks(g.Voters) })
}
