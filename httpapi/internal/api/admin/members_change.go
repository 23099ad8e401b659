package admin

import (
	"context"
	"errors"
	"net/http"
	"strconv"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/reply"
)

// addMember serves POST /v2/members. It adds a member that has not started yet, and responds with
// its entry in the member list.
func (s *Server) addMember(w http.ResponseWriter, r *http.Request) {
	urls, ok := s.readPeerURLs(w, r)
	if !ok {
		return
	}
	change := &audit.Change{Op: "addMember", PeerURLs: urls}
	access.RecordOf(r.Context()).SetChange(change)
	m, err := s.backend.AddMember(r.Context(), urls)
	if m.ID != 0 {
		change.Name = formatID(m.ID)
	}
	if err != nil {
		s.writeChangeError(w, r, m.ID, err)
		return
	}
	reply.JSON(w, http.StatusCreated, newMember(m), "\n")
}

// updateMember serves PUT /v2/members/ID, which changes a member's peer URLs.
func (s *Server) updateMember(w http.ResponseWriter, r *http.Request, rawID string) {
	id, ok := parseID(w, rawID)
	if !ok {
		return
	}
	urls, ok := s.readPeerURLs(w, r)
	if !ok {
		return
	}
	access.RecordOf(r.Context()).SetChange(&audit.Change{Op: "updateMember", Name: formatID(id), PeerURLs: urls})
	if err := s.backend.UpdateMember(r.Context(), id, urls); err != nil {
		s.writeChangeError(w, r, id, err)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// removeMember serves DELETE /v2/members/ID, which removes a member permanently.
func (s *Server) removeMember(w http.ResponseWriter, r *http.Request, rawID string) {
	id, ok := parseID(w, rawID)
	if !ok {
		return
	}
	access.RecordOf(r.Context()).SetChange(&audit.Change{Op: "removeMember", Name: formatID(id)})
	if err := s.backend.RemoveMember(r.Context(), id); err != nil {
		s.writeChangeError(w, r, id, err)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// parseID parses a member id from the path. On failure it writes the error response. A missing id
// gets 405, without an Allow header (docs/internals/v2-contract.md §4.1).
func parseID(w http.ResponseWriter, raw string) (id uint64, ok bool) {
	if raw == "" {
		http.Error(w, "Method Not Allowed", http.StatusMethodNotAllowed)
		return 0, false
	}
	id, err := strconv.ParseUint(raw, 16, 64)
	if err != nil {
		reply.Message(w, http.StatusNotFound, "No such member: "+raw)
		return 0, false
	}
	return id, true
}

// writeChangeError responds to a membership change that was rejected or failed. The status is
// etcd's. Where etcd only says "Internal Server Error", as for a change that would lose the quorum,
// the message gives the reason.
func (s *Server) writeChangeError(w http.ResponseWriter, r *http.Request, id uint64, err error) {
	status, text := http.StatusInternalServerError, s.config.Failures.Cause(err)
	var unsafe *cluster.UnsafeChangeError
	var unfinished *cluster.UnfinishedError
	switch {
	case errors.Is(err, cluster.ErrPeerURLExists):
		status, text = http.StatusConflict, cluster.ErrPeerURLExists.Error()
	case errors.Is(err, cluster.ErrIDExists):
		status, text = http.StatusConflict, cluster.ErrIDExists.Error()
	case errors.Is(err, cluster.ErrChangePending): // the text names the pending change
		status = http.StatusConflict
	case errors.Is(err, cluster.ErrNoMember):
		status, text = http.StatusNotFound, "No such member: "+strconv.FormatUint(id, 16)
	case errors.Is(err, cluster.ErrMemberRemoved):
		text = "Member permanently removed: " + strconv.FormatUint(id, 16)
		if r.Method == http.MethodDelete {
			status = http.StatusGone // for an update, etcd responds with 500
		}
	case errors.As(err, &unsafe):
		text = unsafe.Error()
	case errors.As(err, &unfinished):
		text = unfinished.Error()
	}
	s.logChange(r, err)
	reply.Message(w, status, text)
}

// logChange logs a membership change that did not complete, with the client's address. Such changes
// are rare, and operators want to know of every attempt.
func (s *Server) logChange(r *http.Request, err error) {
	log := s.config.Logger.With().Err(err).Str("method", r.Method).Str("path", r.URL.Path).Str("client", r.RemoteAddr).Logger()
	switch {
	case errors.Is(err, context.Canceled): // the client is gone
	case errors.As(err, new(*cluster.UnfinishedError)):
		log.Warn().Msg("a membership change takes long; it continues in the background")
	case errors.Is(err, cluster.ErrTimeout), errors.Is(err, cluster.ErrTimeoutLeader), errors.Is(err, cluster.ErrStopped):
		log.Warn().Msg("a membership change failed")
	default:
		log.Warn().Msg("a membership change was refused")
	}
}
