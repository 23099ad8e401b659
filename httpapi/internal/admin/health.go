package admin

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
)

// healthTimeout is how long a quorum may take to answer (docs/internals/v2-contract.md §4.5).
const healthTimeout = time.Second

const lowDisk = "the disk is nearly full, so writes are refused"

func (s *Server) healthy(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	return s.backend.Healthy(ctx)
}

// handleHealth serves /health in the format of etcd 3.4. A member is healthy if it reaches a quorum
// and accepts writes.
func (s *Server) handleHealth(w http.ResponseWriter, r *http.Request) {
	w.Header().Set(reply.HeaderContentType, "text/plain; charset=utf-8")
	if s.backend.ReadOnly() {
		http.Error(w, `{"health":"false","reason":"`+lowDisk+`"}`, http.StatusServiceUnavailable)
		return
	}
	if s.healthy(r.Context()) != nil {
		http.Error(w, `{"health":"false"}`, http.StatusServiceUnavailable)
		return
	}
	_, _ = io.WriteString(w, `{"health":"true"}`)
}

// handleReady serves /readyz: whether clients should be sent to this member, and if not, why.
func (s *Server) handleReady(w http.ResponseWriter, r *http.Request) {
	_, hasLeader := s.backend.Leader()
	quorum := httpserver.Check{Name: "quorum"}
	if err := s.healthy(r.Context()); err != nil {
		quorum.Failure = "no quorum: " + strings.ReplaceAll(err.Error(), "\n", "; ")
	}
	httpserver.WriteProbe(w, r,
		httpserver.Require("shutdown", !s.config.ShuttingDown(), "the server is shutting down"),
		httpserver.Require("started", s.backend.CaughtUp(), "the member has not caught up with its cluster since it started"),
		httpserver.Require("leader", hasLeader, "the cluster has no leader"),
		quorum,
		httpserver.Require("disk", !s.backend.ReadOnly(), lowDisk),
	)
}

// encodeVersions returns the response to /version.
func encodeVersions(server string) []byte {
	b, err := json.Marshal(cluster.VersionsOf(server))
	if err != nil {
		panic(err)
	}
	return b
}

// handleVersion serves /version: the etcd version whose API is implemented (docs/internals/v2-contract.md §4.4).
func (s *Server) handleVersion(w http.ResponseWriter, _ *http.Request) {
	w.Header()[reply.HeaderContentType] = reply.JSONType
	_, _ = w.Write(s.versions)
}
