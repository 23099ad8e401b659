package archive

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/archive/archivetest"
)

// writerRig runs a Writer on a member whose state is the number of entries that it has applied.
type writerRig struct {
	*Writer
	t         *testing.T
	target    archivetest.Target
	founding  string
	stop      func()
	configure func(*WriterConfig) // may be nil

	cutOff atomic.Bool
	delay  atomic.Int64 // of CatchUp
	skew   atomic.Int64 // of the member's clock
	peers  atomic.Pointer[[]time.Duration]
	pinned atomic.Int64

	mu      sync.Mutex
	commits []time.Time
	applied uint64
	tap     *Tap
}

func withWriterRig(t *testing.T, test func(*testing.T, *writerRig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &writerRig{t: t}
		r.peers.Store(new([]time.Duration))
		defer func() {
			r.stop()
			if synctest.Wait(); r.pinned.Load() != 0 {
				t.Error("a snapshot stays pinned")
			}
		}()
		test(t, r)
	})
}

func (r *writerRig) start(interval time.Duration) {
	c := WriterConfig{Member: r, Target: &r.target, Interval: interval, Keep: 2, Log: zerolog.Nop()}
	if r.configure != nil {
		r.configure(&c)
	}
	r.Writer = NewWriter(c)
	ctx, cancel := context.WithCancel(r.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { r.Run(ctx) })
	r.stop = func() { cancel(); wg.Wait(); synctest.Wait() }
	synctest.Wait()
}

// write commits an entry every 700 ms, and returns the highest age of the archive.
func (r *writerRig) write(d time.Duration, size int, urgent bool) (age time.Duration) {
	for start := time.Now(); time.Since(start) < d; age = max(age, r.Status().Age) {
		time.Sleep(700 * time.Millisecond)
		r.mu.Lock()
		r.commits = append(r.commits, time.Now())
		r.mu.Unlock()
		r.apply(make([]byte, size), urgent)
	}
	return age
}

func (r *writerRig) apply(entry []byte, urgent bool) (current bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	current = !r.cutOff.Load()
	for current && r.applied < uint64(len(r.commits)) {
		if r.applied++; r.tap != nil {
			r.tap.Add(Record{RaftIndex: r.applied, Entry: entry}, urgent)
		}
	}
	return current
}

func (r *writerRig) Chain() Chain         { return Chain{Member: "m", Founding: r.founding} }
func (r *writerRig) WallClock() time.Time { return time.Now().Add(time.Duration(r.skew.Load())) }
func (r *writerRig) Sync() uint64         { return 0 }
func (r *writerRig) Close()               { r.Follow(nil) }

func (r *writerRig) CatchUp(ctx context.Context) error {
	if respondAfter(ctx, time.Duration(r.delay.Load())) == nil && !r.apply(nil, false) {
		<-ctx.Done()
	}
	return ctx.Err()
}

func (r *writerRig) PeerClocks(context.Context) (readings []ClockReading) {
	for _, skew := range *r.peers.Load() {
		readings = append(readings, ClockReading{time.Now().Add(skew), time.Now()})
	}
	return readings
}

func (r *writerRig) Follow(tap *Tap) Feed {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.tap = tap
	return r
}

func (r *writerRig) Pin() (BaseHeader, []Snapshot, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pinned.Add(1)
	return BaseHeader{Stores: make([]Store, 1)}, []Snapshot{rigSnapshot{r, r.applied}}, nil
}

type rigSnapshot struct {
	rig     *writerRig
	applied uint64
}

func (s rigSnapshot) Close() { s.rig.pinned.Add(-1) }

func (s rigSnapshot) WriteTo(w io.Writer, _ <-chan struct{}) error {
	_, err := fmt.Fprint(w, s.applied)
	return err
}

func (r *writerRig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *writerRig) files(bases bool) []Name {
	all, err := archivetest.Walk(r.t.Context(), &r.target, Root, ParseName)
	r.must(err)
	return slices.DeleteFunc(all, func(n Name) bool { return n.Base != bases })
}

func (r *writerRig) open(n Name) io.Reader {
	file, err := r.target.Get(r.t.Context(), n.String())
	r.must(err)
	return file
}

// finish stops the Writer, and replays from every base. The last base must lead to the last entry.
func (r *writerRig) finish() (bases []Name) {
	r.t.Helper()
	r.stop()
	var state uint64
	bases, pieces := r.files(true), r.files(false)
	for _, base := range bases {
		_, err := ReadBase(r.open(base), base, func(_ Store, snapshot io.Reader) error {
			_, err := fmt.Fscan(snapshot, &state)
			return err
		})
		r.must(err)
		r.wantState(base, base.To, state)
		before := Name{Seq: base.Seq - 1}
		for _, n := range pieces {
			if n.Chain != base.Chain || n.Seq < base.Seq {
				continue
			}
			if n.Seq != before.Seq+1 || n.Seq > base.Seq && !n.From.Equal(before.To) {
				r.t.Fatalf("%v follows %v", n, before)
			}
			state, before = r.replayPiece(n, state), n
		}
	}
	if state != r.applied || r.held.Load() != 0 {
		r.t.Errorf("the archive ends at entry %d of %d, and %d bytes are held", state, r.applied, r.held.Load())
	}
	return bases
}

func (r *writerRig) replayPiece(n Name, state uint64) uint64 {
	records, err := ReadPiece(r.open(n), n)
	r.must(err)
	earliest := n.From.Add(1)
	for _, e := range records {
		if e.RaftIndex > state+1 || e.Time.Before(earliest) || e.Time.After(n.To) {
			r.t.Fatalf("%v has entry %d at %v after entry %d", n, e.RaftIndex, e.Time, state)
		}
		r.wantState(n, e.Time, e.RaftIndex-1)
		r.wantState(n, e.Time, e.RaftIndex)
		state, earliest = max(state, e.RaftIndex), e.Time
	}
	r.wantState(n, n.To, state)
	return state
}

// wantState compares what a file says of a moment with the true times of the commits.
func (r *writerRig) wantState(n Name, at time.Time, state uint64) {
	committed := func(t time.Time) uint64 {
		return uint64(sort.Search(len(r.commits), func(i int) bool { return r.commits[i].After(t) }))
	}
	if state > committed(at) || !n.Behind && state < committed(at.Add(-MaxLag-time.Millisecond)) {
		r.t.Fatalf("%v has %d entries at %v, and the cluster had %d", n, state, at, committed(at))
	}
}

func respondAfter(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}

// meteredTarget counts the bytes of a bucket's traffic, and has faults for single kinds of requests.
type meteredTarget struct {
	Target
	beforeSave              func(ctx context.Context, name string) error // may be nil
	noRemove                atomic.Bool
	saves, uploaded, listed atomic.Int64
}

// meter gives the next start a meteredTarget.
func (r *writerRig) meter(keep int) *meteredTarget {
	m := &meteredTarget{Target: &r.target}
	r.configure = func(c *WriterConfig) { c.Target, c.Keep = m, keep }
	return m
}

func (m *meteredTarget) Save(ctx context.Context, name string, write func(io.Writer) error) error {
	if m.saves.Add(1); m.beforeSave != nil {
		if err := m.beforeSave(ctx, name); err != nil {
			return err
		}
	}
	return m.Target.Save(ctx, name, func(w io.Writer) error { return write(io.MultiWriter(w, m)) })
}

func (m *meteredTarget) Write(p []byte) (int, error) {
	m.uploaded.Add(int64(len(p)))
	return len(p), nil
}

func (m *meteredTarget) List(ctx context.Context, prefix string) ([]string, error) {
	names, err := m.Target.List(ctx, prefix)
	m.listed.Add(int64(1+len(names)) * 400)
	return names, err
}

func (m *meteredTarget) Remove(ctx context.Context, name string) error {
	if m.noRemove.Load() {
		return rejectRequest(ctx, name)
	}
	return m.Target.Remove(ctx, name)
}
