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
	srv     *http.Server
	callers *callers
}

// callers is the peer URLs of the members that have called.
type callers struct {
	mu   sync.Mutex // no other lock is taken under it
	urls []string
}

// maxCallers limits WaitingServer.Callers. One running member is enough to join.
const maxCallers = 32

// NewWaitingServer returns the server of a process that would found the given cluster as the given
// member.
func NewWaitingServer(cluster, member uint64, groups int) *WaitingServer {
	s := &WaitingServer{callers: new(callers)}
	s.srv = newHTTPServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.callers.note(r.Header.Get(headerURLs))
		h := w.Header()
		h.Set(headerClusterID, Target(cluster))
		h.Set(headerMember, Target(member))
		h.Set(headerGroups, strconv.Itoa(groups))
		h.Set(headerData, string(DataNone))
		http.Error(w, "this process has no data, and waits to found or join a cluster", http.StatusServiceUnavailable)
	}))
	return s
}

func (c *callers) note(urls string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for u := range strings.SplitSeq(urls, ",") {
		if u != "" && len(c.urls) < maxCallers && !slices.Contains(c.urls, u) {
			c.urls = append(c.urls, u)
		}
	}
}

// Callers returns the peer URLs that members have announced when they tried to connect. Only the
// listener's TLS has checked who sent them.
func (s *WaitingServer) Callers() []string {
	s.callers.mu.Lock()
	defer s.callers.mu.Unlock()
	return slices.Clone(s.callers.urls)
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
