package admin

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/store/v3kv"
)

// healthTimeout is how long a quorum may take to respond (docs/internals/v2-contract.md §4.5).
const healthTimeout = time.Second

const (
	healthyBody  = `{"health":"true"}`
	lowDisk      = "the disk is nearly full, so writes are refused"
	beingRemoved = "the member is being removed, so writes are refused; keep it running until it exits"
)

func (s *Server) healthy(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	return s.backend.Healthy(ctx)
}

// handleHealth serves /health in the format of etcd 3.4. A member is healthy if it accepts writes, reaches
// a quorum and has no alarm. As in etcd, ?serializable=true asks for no quorum, and ?exclude=NOSPACE
// overlooks a lack of space.
//
// The startup probes of kubeadm before /readyz overlook a nearly full disk too, since etcd passes them on such a disk.
// At first that was plain /health, and then it had serializable.
func (s *Server) handleHealth(w http.ResponseWriter, r *http.Request) {
	w.Header().Set(reply.HeaderContentType, "text/plain; charset=utf-8")
	query := r.URL.Query()
	excluded := query["exclude"]
	readOnly := s.backend.ReadOnly()
	if readOnly && (httpserver.FromKubelet(r) || httpserver.MayKill(r) && query.Has("serializable")) {
		excluded = append(excluded, pb.AlarmType_NOSPACE.String())
	}
	if readOnly && !slices.Contains(excluded, pb.AlarmType_NOSPACE.String()) {
		http.Error(w, `{"health":"false","reason":"`+lowDisk+`"}`, http.StatusServiceUnavailable)
		return
	}
	// The removal may need this member's vote, so a probe that could restart the member passes.
	if s.backend.Leaving() && query.Get("serializable") != "true" && !httpserver.FromKubelet(r) {
		http.Error(w, `{"health":"false","reason":"`+beingRemoved+`"}`, http.StatusServiceUnavailable)
		return
	}
	if query.Get("serializable") != "true" && s.healthy(r.Context()) != nil {
		http.Error(w, `{"health":"false"}`, http.StatusServiceUnavailable)
		return
	}
	// This comes last, so the reason tells a gateway that the member is otherwise well.
	if alarm := s.alarm(excluded); alarm != "" {
		http.Error(w, `{"health":"false","reason":"ALARM `+alarm+`"}`, http.StatusServiceUnavailable)
		return
	}
	_, _ = io.WriteString(w, healthyBody)
}

// v3 returns the v3 key space, or nil if the member does not serve it.
func (s *Server) v3() v3kv.Space {
	if space, err := s.backend.Flat(); err == nil {
		return space
	}
	return nil
}

// alarm returns the name of an alarm of the v3 key space that is not excluded, or "". It needs no quorum.
func (s *Server) alarm(excluded []string) string {
	space := s.v3()
	if space == nil {
		return ""
	}
	faults := strings.Join(space.Status().Errors, " ")
	for _, alarm := range []pb.AlarmType{pb.AlarmType_CORRUPT, pb.AlarmType_NOSPACE} {
		if name := alarm.String(); strings.Contains(faults, name) && !slices.Contains(excluded, name) {
			return name
		}
	}
	return ""
}

// handleVersion serves /version: the version of etcd that the member claims (docs/internals/v2-contract.md §4.4).
func (s *Server) handleVersion(w http.ResponseWriter, _ *http.Request) {
	reply.JSON(w, http.StatusOK, cluster.VersionsOf(s.backend.EtcdVersion()), "")
}
