package peer

import (
	"errors"
	"net"
	"net/http"
	"strconv"
)

// WaitingServer serves the peer port of a process that has no data and is no member yet. It answers
// every request with 503, so only Describe counts it as present, and tells the other initial members that
// this one is empty.
type WaitingServer struct{ srv *http.Server }

// NewWaitingServer returns the server of a process that would found the given cluster as the given
// member.
func NewWaitingServer(cluster, member uint64, groups int) *WaitingServer {
	return &WaitingServer{newHTTPServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		h := w.Header()
		h.Set(headerClusterID, Target(cluster))
		h.Set(headerMember, Target(member))
		h.Set(headerGroups, strconv.Itoa(groups))
		h.Set(headerData, string(DataNone))
		http.Error(w, "this process has no data, and waits to found or join a cluster", http.StatusServiceUnavailable)
	}))}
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
