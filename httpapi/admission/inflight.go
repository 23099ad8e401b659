package admission

import (
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/apierror"
)

// Requests in flight pile up when a client starts thousands at once, or while the cluster stalls. By default only
// memory limits them, in two tiers:
//
//   - An allowance is granted however full the heap is, so that watchers and caches cannot lock requests out.
//   - Beyond it, a request needs free memory, and leaves a part of what its address holds free for others.
//
// So the address that holds most is rejected first. What it holds beyond its allowance takes nothing from that of others.

const (
	// Estimates for a request without its payload and its connection.
	callBytes    = 8 << 10
	requestBytes = 16 << 10

	// copies is how often the payload of a small write exists while it waits: as it came, and in its proposal.
	copies = 2

	// The allowance has room for 8,192 requests, of which one address may use half. Beyond that, it has a reserve for
	// addresses that hold less than allowanceFactor times what is left.
	addressSlots    = 4096
	allowanceFactor = 8
	allSlots        = 2*addressSlots + addressSlots/allowanceFactor

	// A request takes a slot, or more if it is larger. A slot fits a small request with a connection of its own, unless
	// the slots of one address would then exceed 1/heapDivisor of the heap.
	maxSlotBytes = 48 << 10
	heapDivisor  = 4

	// burstFactor is addressFactor for the requests beyond the allowance.
	burstFactor = 8

	// reportStep is how much the estimates change before the guard is told, which keeps its lock off the common path.
	reportStep = 256 << 10
)

// load is a number of requests in flight, and their estimated memory.
type load struct {
	requests, bytes int
	connections     int // that serve nothing else meanwhile
}

func (l load) plus(other load) load {
	return load{l.requests + other.requests, l.bytes + other.bytes, l.connections + other.connections}
}

func (l load) negated() load { return load{-l.requests, -l.bytes, -l.connections} }

// memory includes the connections, which the guard counts itself.
func (l load) memory() int { return l.bytes + l.connections*connectionBytes }

// inFlight counts the requests that end by themselves.
type inFlight struct {
	limit, addressLimit int // of requests; 0 means none
	slotBytes           int
	guard               *MemoryGuard

	mu        sync.Mutex // only guard's lock is taken under it
	total     load
	byAddress map[string]load // Invariant: no entry is zero.
	allowed   int             // the slots of all addresses, each up to addressSlots
	reported  int             // total.bytes, as guard knows it
}

func newInFlight(limits Limits) *inFlight {
	return &inFlight{
		limit: limits.InFlight, addressLimit: limits.InFlightPerAddress, guard: limits.Memory, byAddress: map[string]load{},
		slotBytes: min(max(limits.Memory.Limit()/heapDivisor/addressSlots, callBytes), maxSlotBytes),
	}
}

// verdict is the limit that a request would exceed, if any.
type verdict int

const (
	admitted verdict = iota
	overAddressLimit
	overLimit
	overMemory
)

// enter counts more for an address, unless it rejects.
func (f *inFlight) enter(address string, more load) *apierror.Error {
	switch f.tryEnter(address, more) {
	case overAddressLimit:
		return exceeded(apierror.Unavailable, "too many requests of this address are in flight: --max-inflight-per-address", f.addressLimit)
	case overLimit:
		return exceeded(apierror.Unavailable, "too many requests are in flight: --max-inflight-requests", f.limit)
	case overMemory:
		return noMemoryForRequests()
	default:
		return nil
	}
}

// tryEnter leaves the making of an error to its caller. When memory is short, an allocation may have to help the
// garbage collector, and meanwhile a crowd would pile up at the lock.
func (f *inFlight) tryEnter(address string, more load) verdict {
	f.mu.Lock()
	defer f.mu.Unlock()
	held := f.byAddress[address]
	switch {
	case exceeds(held.requests+more.requests, f.addressLimit):
		return overAddressLimit
	case exceeds(f.total.requests+more.requests, f.limit):
		return overLimit
	case !f.isAllowedLocked(held, more) && !f.guard.Admit(Burst, more.bytes+held.memory()/burstFactor, 0):
		return overMemory
	}
	f.countLocked(address, held, more)
	return admitted
}

// isAllowedLocked reports whether more is within the allowance of an address that holds held.
func (f *inFlight) isAllowedLocked(held, more load) bool {
	return f.slots(held.plus(more)) <= addressSlots && f.slots(held) < allowanceFactor*(allSlots-f.allowed)
}

func (f *inFlight) slots(l load) int { return max(l.requests, l.memory()/f.slotBytes) }

// leave ends what enter has begun.
func (f *inFlight) leave(address string, less load) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.countLocked(address, f.byAddress[address], less.negated())
}

func (f *inFlight) countLocked(address string, held, change load) {
	now := held.plus(change)
	if now == (load{}) {
		delete(f.byAddress, address)
	} else {
		f.byAddress[address] = now
	}
	f.allowed += min(f.slots(now), addressSlots) - min(f.slots(held), addressSlots)
	f.total = f.total.plus(change)
	if drift := f.total.bytes - f.reported; max(drift, -drift) >= reportStep {
		f.guard.AddRequests(drift)
		f.reported = f.total.bytes
	}
}

func noMemoryForRequests() *apierror.Error {
	rejected := apierror.New(apierror.Unavailable, "this server has no memory for more requests in flight: --memory-limit; "+
		"nothing was done, send fewer requests at a time, or send this one again later").Retry(time.Second)
	rejected.Disconnect = true // an idle connection of HTTP/1 costs more than its request
	return rejected
}

// Hold counts bytes that a request of remote has in memory, and that the budget does not count. Unless it rejects the
// request, Release must follow.
func (l *Limiter) Hold(remote string, bytes int) *apierror.Error {
	return l.inFlight.enter(hostOf(remote), load{bytes: bytes})
}

// Release ends what Hold has begun.
func (l *Limiter) Release(remote string, bytes int) {
	l.inFlight.leave(hostOf(remote), load{bytes: bytes})
}
