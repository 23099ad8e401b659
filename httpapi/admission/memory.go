package admission

import (
	"time"

	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/memguard"
)

// Estimates of memory, which count until the next garbage collection. They are on the low side; see package memguard.
const (
	parkedBytes     = 5 << 10  // a request in package longpoll
	handlerBytes    = 12 << 10 // a request that waits in its handler, without its connection
	streamBytes     = 28 << 10 // a v3 stream
	watchBytes      = 1 << 10  // a watch in a v3 stream
	connectionBytes = 28 << 10 // a gRPC connection
)

// addressMemoryFactor is addressFactor for memory. It is higher, because all clients may be behind one load balancer,
// and memory has no reserve above the limit.
const addressMemoryFactor = 48

// The Go client replaces a quiet long poll with an event stream, which costs six times as much. headerFallback says that
// it continues to poll if the stream is rejected. Each such stream leaves pollReserve bytes free. Otherwise the streams of
// the first clients would lock out the polls of the others.
const (
	headerFallback = "X-Witan-Fallback"
	pollReserve    = 64 << 10
)

// checkMemoryLocked rejects a wait for which there is no memory. connection and address are what its client holds.
func (s *shares) checkMemoryLocked(connection, address, want tally) *apierror.Error {
	priority := memguard.Established
	if connection == (tally{}) && want[keepAlives] == 0 {
		priority = memguard.NewWaiter
	}
	forOthers := max(connection[memory]/connectionFactor, address[memory]/addressMemoryFactor)
	if want[optionalStreams] > 0 {
		forOthers += s.total[optionalStreams] * pollReserve
	}
	if s.guard.Admit(priority, want[memory]+forOthers, s.socketsLocked()) {
		return nil
	}
	rejected := apierror.New(apierror.Unavailable, "this server has no memory for more waiting clients: --memory-limit; "+
		"nothing was done, ask another member or send the request again later").Retry(time.Second)
	rejected.Disconnect = priority == memguard.NewWaiter // an idle connection costs almost as much as a waiting one
	return rejected
}

// socketsLocked returns a lower bound of the open connections. The two counts overlap.
func (s *shares) socketsLocked() int { return max(s.total[connections], s.grpcConnections) }

// OpenConnection counts a gRPC connection, unless there is no memory for it. If ok, the caller must call release once.
//
// Rejecting calls would come too late: a connection has its goroutines and buffers before its first call, and etcd's
// client keeps one open to every member.
func (l *Limiter) OpenConnection() (release func(), ok bool) {
	s := &l.shares
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.guard.Admit(memguard.Connection, connectionBytes, s.socketsLocked()) {
		return nil, false
	}
	s.grpcConnections++
	s.guard.Add(connectionBytes)
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.grpcConnections--
		s.guard.Add(-connectionBytes)
	}, true
}
