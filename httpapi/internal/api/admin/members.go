package admin

import (
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

// member is the JSON form of a member. None of etcd's fields is ever omitted (docs/internals/v2-contract.md §4.1).
type member struct {
	ID         string   `json:"id"`
	Name       string   `json:"name"`
	PeerURLs   []string `json:"peerURLs"`
	ClientURLs []string `json:"clientURLs"`
	IsLearner  bool     `json:"isLearner,omitempty"`
}

func newMember(m cluster.Member) member {
	return member{
		ID:         formatID(m.ID),
		Name:       m.Name,
		PeerURLs:   append([]string{}, m.PeerURLs...),
		ClientURLs: append([]string{}, m.ClientURLs...),
		IsLearner:  m.IsLearner,
	}
}

// handleMembers serves /v2/members and the paths below it. The rest of the path is a member id or
// "leader"; a POST ignores it.
func (s *Server) handleMembers(w http.ResponseWriter, r *http.Request) {
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	rest := strings.TrimPrefix(strings.TrimPrefix(route.Path(r.URL.Path), route.Members), "/")
	switch r.Method {
	case http.MethodGet, http.MethodHead:
		s.readMembers(w, rest)
	case http.MethodPost:
		s.addMember(w, r)
	case http.MethodPut:
		s.updateMember(w, r, rest)
	case http.MethodDelete:
		s.removeMember(w, r, rest)
	}
}

// readMembers lists the members or shows the leader. Single members cannot be
// read, not even by their id (docs/internals/v2-contract.md §4.1).
func (s *Server) readMembers(w http.ResponseWriter, what string) {
	switch what {
	case "":
		s.listMembers(w)
	case "leader":
		s.showLeader(w)
	default:
		reply.Message(w, http.StatusNotFound, "Not found")
	}
}

func (s *Server) listMembers(w http.ResponseWriter) {
	list := []member{}
	for _, m := range s.backend.Members() {
		list = append(list, newMember(m))
	}
	reply.JSON(w, http.StatusOK, struct {
		Members []member `json:"members"`
	}{list}, "\n")
}

func (s *Server) showLeader(w http.ResponseWriter) {
	leader, ok := s.backend.Leader()
	if !ok {
		reply.Message(w, http.StatusServiceUnavailable, "During election")
		return
	}
	reply.JSON(w, http.StatusOK, newMember(leader), "\n")
}

// handleMachines lists the client URLs of all members: GET /v2/machines.
func (s *Server) handleMachines(w http.ResponseWriter, _ *http.Request) {
	var urls []string
	for _, m := range s.backend.Members() {
		urls = append(urls, m.ClientURLs...)
	}
	slices.Sort(urls)
	w.Header().Set(reply.HeaderContentType, "text/plain; charset=utf-8")
	_, _ = io.WriteString(w, strings.Join(urls, ", "))
}

// formatID formats a member id as lower-case hex without leading zeros. The unknown id
// 0 becomes "".
func formatID(id uint64) string {
	if id == 0 {
		return ""
	}
	return strconv.FormatUint(id, 16)
}
