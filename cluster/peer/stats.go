package peer

import (
	"math"
	"sync"
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// Appends holds the statistics of the append messages sent to one member.
type Appends struct {
	Sent, Failed uint64
	Latency      Latency // from sending entries until the member has them on its disk
}

// Latency summarizes durations, in milliseconds.
type Latency struct {
	Current, Average, StandardDeviation, Minimum, Maximum float64
}

// appends counts the append messages in which leaders send entries, and measures their latency.
type appends struct {
	mu      sync.Mutex
	in, out flow
	to      map[uint64]*follower
}

// follower tracks the appends to one member. Only one append at a time is timed.
type follower struct {
	Appends
	samples, sum, squares float64

	shard, last uint64    // entry whose acknowledgement is awaited
	since       time.Time // zero if none is
}

// ackTimeout is the time after which an unacknowledged append is no longer timed.
const ackTimeout = 5 * time.Second

// sending starts timing an append. It must be called before the batch is written, because the
// acknowledgement can arrive before the write returns.
func (a *appends) sending(member uint64, batch *pb.MessageBatch) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f := a.to[member]
	if f == nil {
		f = &follower{}
		if a.to == nil {
			a.to = map[uint64]*follower{}
		}
		a.to[member] = f
	}
	for i := range batch.Requests {
		if m := &batch.Requests[i]; m.Type == pb.Replicate && len(m.Entries) > 0 && time.Since(f.since) > ackTimeout {
			f.shard, f.last, f.since = m.ShardID, m.LogIndex+uint64(len(m.Entries)), time.Now()
		}
	}
}

// sent counts the appends of a batch. ok says whether it went out.
func (a *appends) sent(member uint64, batch *pb.MessageBatch, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f := a.to[member]
	if !ok {
		f.since = time.Time{}
	}
	for i := range batch.Requests {
		m := &batch.Requests[i]
		switch {
		case m.Type != pb.Replicate:
		case ok:
			f.Sent++
			a.out.add(m.Size())
		default:
			f.Failed++
		}
	}
}

// arrived counts the appends in a received batch, and ends the timing if it has the
// acknowledgement.
func (a *appends) arrived(member uint64, batch *pb.MessageBatch) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f := a.to[member]
	for i := range batch.Requests {
		m := &batch.Requests[i]
		switch {
		case m.Type == pb.Replicate:
			a.in.add(m.Size())
		case f != nil && m.Type == pb.ReplicateResp && !m.Reject && !f.since.IsZero() && m.ShardID == f.shard && m.LogIndex >= f.last:
			f.measured(float64(time.Since(f.since)) / float64(time.Millisecond))
		}
	}
}

func (f *follower) measured(ms float64) {
	f.since = time.Time{}
	f.samples++
	f.sum += ms
	f.squares += ms * ms
	l := &f.Latency
	if f.samples == 1 {
		l.Minimum = ms
	}
	l.Current, l.Minimum, l.Maximum = ms, min(l.Minimum, ms), max(l.Maximum, ms)
	l.Average = f.sum / f.samples
	l.StandardDeviation = math.Sqrt(max(f.squares/f.samples-l.Average*l.Average, 0))
}

// AppendsTo returns the statistics of the appends sent to a member.
func (t *Transport) AppendsTo(member uint64) Appends {
	t.appends.mu.Lock()
	defer t.appends.mu.Unlock()
	if f := t.appends.to[member]; f != nil {
		return f.Appends
	}
	return Appends{}
}

// AppendFlows returns the append traffic from and to all members together.
func (t *Transport) AppendFlows() (received, sent Flow) {
	t.appends.mu.Lock()
	defer t.appends.mu.Unlock()
	return t.appends.in.now(), t.appends.out.now()
}

// Flow is a count of messages, with the rates of the most recent ones.
type Flow struct {
	Count       uint64
	MessageRate float64 // per second; 0 if there was no message in the last second
	BytesRate   float64
}

// flow measures a Flow over the last messages, as etcd does.
type flow struct {
	count uint64
	last  [200]struct {
		at   time.Time
		size int
	}
	bytes int // total size of the messages in last
}

func (f *flow) add(size int) {
	slot := &f.last[f.count%uint64(len(f.last))]
	f.bytes += size - slot.size
	slot.at, slot.size = time.Now(), size
	f.count++
}

func (f *flow) now() Flow {
	n := uint64(len(f.last))
	kept := min(f.count, n)
	if kept < 2 {
		return Flow{Count: f.count}
	}
	first, last := f.last[(f.count-kept)%n].at, f.last[(f.count-1)%n].at
	took := last.Sub(first).Seconds()
	if took <= 0 || time.Since(last) > time.Second {
		return Flow{Count: f.count}
	}
	return Flow{Count: f.count, MessageRate: float64(kept) / took, BytesRate: float64(f.bytes) / took}
}
