package admission

import (
	"time"

	"github.com/witan-kv/witan/internal/apierror"
)

// Estimates of memory, which count until the next garbage collection. They are on the low side; see MemoryGuard.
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

// fewConnections is how many gRPC connections without a waiting client an address may have before they must leave memory
// free. Up to there, probes and operators can use the reserve of a member that is full of watchers.
const fewConnections = 512

// callReserve is what each further connection leaves free. A burst of calls gets the allowance and the buffer however full
// the heap is, and makes garbage. A connection also grows by its stacks and its tables of headers with its first call,
// even if that call is rejected.
const callReserve = 40 << 10

// maxCallReserve caps what those connections leave free. Without the cap, a large server would accept less than half as
// many clients behind one load balancer.
const maxCallReserve = 96 << 20

// The Go client replaces a quiet long poll with an event stream, which costs six times as much. headerFallback says that
// it continues to poll if the stream is rejected. Each such stream leaves pollReserve bytes free. Otherwise the streams of
// the first clients would lock out the polls of the others.
const (
	headerFallback = "X-Witan-Fallback"
	pollReserve    = 64 << 10
)

// claim is what a request holds of the pools while it is open, and its priority when memory is short.
type claim struct {
	holds    tally
	priority Priority
	load     load // of a request in flight, which holds nothing of the pools
}

// claimOf returns the claim of a request that waits, or stays open for further messages. method is its gRPC method, if
// it has one. A watch stream is not a watch itself, because each watch in it counts.
func claimOf(method string) claim {
	switch method {
	case "/etcdserverpb.Lease/LeaseKeepAlive":
		return claim{holds: tally{keepAlives: 1, memory: streamBytes}, priority: Renewal}
	case "/etcdserverpb.Watch/Watch":
		return claim{holds: tally{streams: 1, memory: streamBytes}, priority: NewWaiter}
	case "/grpc.health.v1.Health/Watch": // a client that checks health this way does not use a connection without it
		return claim{holds: tally{watches: 1, healthWatches: 1, memory: handlerBytes}, priority: Connection}
	}
	return claim{holds: tally{watches: 1, memory: handlerBytes}, priority: NewWaiter}
}

// heldAt returns the memory for which a client must leave a share to others when it asks with priority p. Watch streams
// count only against new waiters. Otherwise, a gateway that carries many would lose the reserves for all of its clients.
func (t *tally) heldAt(p Priority) int {
	switch p {
	case AddedWatch:
		return t[watches] * watchBytes
	case Renewal:
		return t[keepAlives] * streamBytes
	case Connection:
		return t[healthWatches] * handlerBytes
	default:
		return t[memory]
	}
}

// checkMemoryLocked rejects a claim for which there is no memory. connection and address are what its client holds.
func (s *shares) checkMemoryLocked(connection, address tally, c claim) *apierror.Error {
	forOthers := max(connection.heldAt(c.priority)/connectionFactor, address.heldAt(c.priority)/addressMemoryFactor)
	if c.holds[optionalStreams] > 0 {
		forOthers += s.total[optionalStreams] * pollReserve
	}
	if s.guard.Admit(c.priority, c.holds[memory]+forOthers, s.socketsLocked()) {
		return nil
	}
	rejected := apierror.New(apierror.Unavailable, "this server has no memory for more waiting clients: --memory-limit; "+
		"nothing was done, ask another member or send the request again later").Retry(time.Second)
	// An idle connection costs almost as much as a waiting one.
	rejected.Disconnect = c.priority == NewWaiter && connection == (tally{})
	return rejected
}

// socketsLocked returns a lower bound of the open connections. The two counts overlap.
func (s *shares) socketsLocked() int { return max(s.total[connections], s.grpcConnections) }

// OpenConnection counts a gRPC connection, unless there is no memory for it. If ok, the caller must call release once.
//
// Rejecting calls would come too late: a connection has its goroutines and buffers before its first call, and etcd's
// client keeps one open to every member. The connections of an address that have no waiting client leave a reserve free.
// Otherwise they could fill the heap, and nothing would be left for their calls.
func (l *Limiter) OpenConnection(remote string) (release func(), ok bool) {
	s, address := &l.shares, hostOf(remote)
	s.mu.Lock()
	defer s.mu.Unlock()
	withoutWaiters := s.grpcByAddress[address] - s.byAddress[address][connections]
	forCalls := min(max(withoutWaiters-fewConnections, 0)*callReserve, maxCallReserve)
	if !s.guard.Admit(Connection, connectionBytes+forCalls, s.socketsLocked()) {
		return nil, false
	}
	s.countConnectionLocked(address, 1)
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.countConnectionLocked(address, -1)
	}, true
}

func (s *shares) countConnectionLocked(address string, sign int) {
	s.grpcConnections += sign
	s.grpcByAddress[address] += sign
	if s.grpcByAddress[address] == 0 {
		delete(s.grpcByAddress, address)
	}
	s.guard.Add(sign * connectionBytes)
}
