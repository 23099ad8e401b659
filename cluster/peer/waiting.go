package peer

import (
	"errors"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// WaitingServer serves the peer port of a process that has no data and is no member yet. It answers
// every request with 503, so only Describe counts it as present, and tells the other initial members that
// this one is empty.
type WaitingServer struct {
	srv *http.Server

	mu      sync.Mutex // no other lock is taken under it
	callers []string
}

// maxCallers limits WaitingServer.Callers. One running member is enough to join.
const maxCallers = 32

// NewWaitingServer returns the server of a process that would found the given cluster as the given
// member.
func NewWaitingServer(cluster, member uint64, groups int) *WaitingServer {
	s := new(WaitingServer)
	s.srv = newHTTPServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.noteCaller(r.Header.Get(headerURLs))
		h := w.Header()
		h.Set(headerClusterID, Target(cluster))
		h.Set(headerMember, Target(member))
		h.Set(headerGroups, strconv.Itoa(groups))
		h.Set(headerData, string(DataNone))
		http.Error(w, "this process has no data, and waits to found or join a cluster", http.StatusServiceUnavailable)
	}))
	return s
}

func (s *WaitingServer) noteCaller(urls string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for u := range strings.SplitSeq(urls, ",") {
		if u != "" && len(s.callers) < maxCallers && !slices.Contains(s.callers, u) {
			s.callers = append(s.callers, u)
		}
	}
}

// Callers returns the peer URLs that members have announced when they tried to connect. Only the
// listener's TLS has checked who sent them.
func (s *WaitingServer) Callers() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.callers)
}

// Serve accepts connections until Close. It may be called for several listeners.
func (s *WaitingServer) Serve(l net.Listener) error {
	if err := s.srv.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Close closes the listeners and all connections at once. One that stayed open would go on saying
// that the process is empty.
func (s *WaitingServer) Close() error { return s.srv.Close() }
