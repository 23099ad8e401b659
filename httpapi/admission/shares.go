package admission

import (
	"math"
	"sync"

	"github.com/witan-kv/witan/internal/apierror"
)

// A pool is something that watches hold without a time limit, and of which a server has only so much.
type pool int

const (
	watches         pool = iota
	streams              // of v3, for watches
	keyBytes             // of watches with long keys
	connections          // that have any of the others
	memory               // estimated bytes; it has no fixed size (memory.go)
	keepAlives           // streams that renew leases
	healthWatches        // streams of gRPC's health service
	optionalStreams      // watches with headerFallback, which leave memory for long polls
	pools
)

// tally is an amount of each pool.
type tally [pools]int

func (t *tally) add(other tally, sign int) {
	for p := range t {
		t[p] += sign * other[p]
	}
}

// The reasons of a rejection: a pool is empty, or a client has its share of it.
var poolTexts = [pools]struct{ empty, share string }{
	watches:     {tooManyWatches, "the watches: --max-watches"},
	streams:     {tooManyWatches, "the streams: --max-watches"},
	keepAlives:  {tooManyWatches, "the streams: --max-watches"},
	keyBytes:    {"the keys of watches take too much memory: their part of --max-buffer-bytes", "the memory for long keys: their part of --max-buffer-bytes"},
	connections: {"too many connections have watches: the limit of connections", "the connections: their limit"},
}

// A client gets no more of a pool once it holds so many times what is still free. Alone, it then has 75, 80
// or 90 %. The factors rise, so that the streams of a connection, and the connections of an address, leave room for
// each other: behind a gateway or NAT they are different programs.
const (
	streamFactor     = 3
	connectionFactor = 4
	addressFactor    = 9
)

// withReserve returns the size of a pool of which a lone stream gets exactly limit. The rest is for other clients.
func withReserve(limit int) int { return limit + min(limit/streamFactor, math.MaxInt-limit) }

// shares divides the pools among clients, by the dynamic thresholds with which a switch divides its buffer among ports
// (Choudhury and Hahne, 1998). Unlike a fixed quota, that gives a lone client most of a pool and needs no setting.
type shares struct {
	limit tally // as configured; 0 means no bound
	size  tally // limit, and for watches and streams the reserve above it
	guard *MemoryGuard

	mu    sync.Mutex // only guard's lock is taken under it
	total tally
	// Invariant: no entry is zero. Those of byConnection do not count the connection itself.
	byConnection, byAddress map[string]tally
	grpcConnections         int
	grpcByAddress           map[string]int // Invariant: no entry is 0.
}

// take counts a claim for a connection, unless it rejects. remote is the client's address with its port, or "" if it is
// unknown. stream is what the stream that asks holds already.
func (s *shares) take(remote string, stream tally, c claim) *apierror.Error {
	s.mu.Lock()
	defer s.mu.Unlock()
	connection, address, needs := s.byConnection[remote], s.byAddress[hostOf(remote)], c.holds
	if connection == (tally{}) {
		needs[connections] = 1
	}
	for p, size := range s.size {
		if size == 0 || needs[p] == 0 {
			continue
		}
		limit, free := s.limit[p], size-s.total[p]
		reason, who := poolTexts[p].empty, ""
		switch {
		case needs[p] > free:
		case size > limit && size-free < limit: // the reserve is untouched
			continue
		case size > limit && remote != "" && address[connections] >= limit: // long polls, which have a connection each
			who = "address"
		case stream[p] >= streamFactor*free:
			who = "stream"
		case remote != "" && connection[p] >= connectionFactor*free:
			who = "connection"
		case remote != "" && address[p] >= addressFactor*free:
			who = "address"
		default:
			continue
		}
		if who != "" {
			reason = "too many watches are open, and this " + who + " has its share of " + poolTexts[p].share
		}
		rejected := exceeded(apierror.Unavailable, reason, limit)
		rejected.Disconnect = pool(p) == connections // or the connections of refused watches would take the rest
		return rejected
	}
	if rejected := s.checkMemoryLocked(connection, address, c); rejected != nil {
		return rejected
	}
	s.countLocked(remote, c.holds, 1)
	return nil
}

// count adds an amount without asking, or with the sign -1 gives it back.
func (s *shares) count(remote string, amount tally, sign int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.countLocked(remote, amount, sign)
}

func (s *shares) countLocked(remote string, amount tally, sign int) {
	if addTo(s.byConnection, remote, amount, sign) {
		amount[connections] = 1
	}
	addTo(s.byAddress, hostOf(remote), amount, sign)
	s.total.add(amount, sign)
	s.guard.Add(sign * amount[memory])
}

// addTo changes an entry, and reports whether that has created or deleted it.
func addTo(m map[string]tally, key string, amount tally, sign int) bool {
	t, existed := m[key]
	if t.add(amount, sign); t == (tally{}) {
		delete(m, key)
		return existed
	}
	m[key] = t
	return !existed
}

// CountParked counts a watch that stays open after its handler has returned, or with the sign -1 its end.
// remote is the RemoteAddr of its request.
func (l *Limiter) CountParked(remote string, sign int) {
	l.shares.count(remote, tally{watches: 1, memory: parkedBytes}, sign)
}

// Stream counts the watches of one v3 stream. It is not safe for concurrent use.
type Stream struct {
	shares *shares
	remote string
	held   tally
}

// StreamOf returns a Stream without watches. remote is the client's address with its port.
func (l *Limiter) StreamOf(remote string) Stream { return Stream{shares: &l.shares, remote: remote} }

// Open counts a watch whose keys take so many bytes of the memory budget. Unless it rejects, Close must follow.
func (s *Stream) Open(bytes int) *apierror.Error {
	want := tally{watches: 1, keyBytes: bytes, memory: watchBytes}
	rejected := s.shares.take(s.remote, s.held, claim{holds: want, priority: AddedWatch})
	if rejected == nil {
		s.held.add(want, 1)
	}
	return rejected
}

// Close ends what Open has begun with the same bytes.
func (s *Stream) Close(bytes int) {
	had := tally{watches: 1, keyBytes: bytes, memory: watchBytes}
	s.held.add(had, -1)
	s.shares.count(s.remote, had, -1)
}
