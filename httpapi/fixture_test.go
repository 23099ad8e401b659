package httpapi_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/backup"
	"github.com/witan-kv/witan/watch"
)

// member is a Backend without raft: commands go straight to a real store, and events to a real hub.
// Its cluster has not gained the v3 API. Tests inject errors with fail, and move the TTL clock with advance.
type member struct {
	unclustered

	st  *store.Store
	hub *watch.Hub

	mu        sync.Mutex // held over Apply and Publish
	raftIndex uint64
	members   []cluster.Member
	users     atomic.Pointer[v2auth.Table] // changed under mu
	enforcers sync.Map                     // of *func(), for OnAuthChange

	failMu  sync.Mutex
	failure error // if not nil, every call returns it
	panics  bool
}

var _ httpapi.Backend = (*member)(nil)

const (
	testClusterID = 0x0df819_4e3a8c32 // with a leading zero, which is not shown
	testMemberID  = 0x8e9e05c52164694d
)

func newMember(tb testing.TB) *member {
	tb.Helper()
	o := store.Options{Dir: tb.TempDir(), Groups: 1, FirstIndex: 3, History: 1000, Logger: zerolog.Nop()}
	if _, benchmark := tb.(*testing.B); !benchmark {
		o.MemoryBytes = 64 << 20 // small buffers, which are quick to allocate
	}
	st, err := store.Open(o)
	if err != nil {
		tb.Fatal(err)
	}
	m := &member{st: st, hub: watch.NewHub(st, st.Frontier(), 1<<20), raftIndex: 4, members: founders()}
	m.users.Store(new(v2auth.Table))
	tb.Cleanup(func() {
		m.hub.Close()
		if err := st.Close(); err != nil {
			tb.Error(err)
		}
	})
	return m
}

// serveWith is like apitest.Serve with a write timeout, and also returns the server.
func serveWith(tb testing.TB, b httpapi.Backend, writeTimeout time.Duration) (s *httpapi.Server, address string) {
	tb.Helper()
	s = httpapi.NewServer(b, httpapi.Config{Limits: httpserver.Limits{WriteTimeout: writeTimeout}})
	return s, apitest.Run(tb, s)
}

// newServer returns a server that is closed when the test ends, even if it has never listened.
func newServer(tb testing.TB, b httpapi.Backend, c httpapi.Config) *httpapi.Server {
	s := httpapi.NewServer(b, c)
	tb.Cleanup(func() { apitest.CloseServer(tb, s) })
	return s
}

// clientIP returns the address from which the test's clients connect.
func clientIP(tb testing.TB) string {
	ip, _, _ := net.SplitHostPort(simtest.NetworkOf(tb).FreeAddress())
	return ip
}

// fail makes all further calls return err; nil restores normal operation.
func (m *member) fail(err error) {
	m.failMu.Lock()
	defer m.failMu.Unlock()
	m.failure = err
}

func (m *member) failing() error {
	m.failMu.Lock()
	defer m.failMu.Unlock()
	if m.panics {
		panic("the member was told to panic")
	}
	return m.failure
}

func (m *member) setPanics(on bool) {
	m.failMu.Lock()
	defer m.failMu.Unlock()
	m.panics = on
}

// advance moves the clock that TTLs are measured on.
func (m *member) advance(d time.Duration) {
	for ; d > 0; d -= store.Tick {
		clock, _ := m.st.Clock()
		m.apply(store.Command{Op: store.OpAdvance, Clock: clock, Step: int64(min(d, store.Tick))})
	}
}

func (m *member) apply(c store.Command) (store.Result, uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.raftIndex++
	r := m.st.Apply(m.raftIndex, &c)
	events := append(r.Expired, r.Batch...)
	if r.Event != nil {
		events = append(events, r.Event)
	}
	m.hub.Publish(r.Index, events...)
	return r, m.raftIndex
}

// reject returns the validation error e, if any, and otherwise the injected failure.
func (m *member) reject(e *store.Error) error {
	if e != nil {
		e.Index = m.st.Frontier()
		return e
	}
	return m.failing()
}

func (m *member) Do(_ context.Context, c store.Command, _ uint64) (cluster.Answer, error) {
	if err := m.reject(c.Check()); err != nil {
		return cluster.Answer{}, err
	}
	r, raftIndex := m.apply(c)
	if r.Err != nil {
		return cluster.Answer{}, r.Err
	}
	return cluster.Answer{Event: r.Event, Batch: r.Batch, Index: r.Index, RaftIndex: raftIndex, Term: 2}, nil
}

func (m *member) Get(_ context.Context, r cluster.Read) (cluster.Answer, error) {
	if err := m.reject(r.Key.CheckLength()); err != nil {
		return cluster.Answer{}, err
	}
	if r.Changes != nil {
		page, err := m.st.Changes(r.Key, *r.Changes)
		return cluster.Answer{Changes: &page, Index: m.st.Frontier(), Term: 2}, err
	}
	if r.History != nil {
		page, err := m.st.Revisions(r.Key, *r.History)
		return cluster.Answer{History: &page, Index: page.Index, RaftIndex: page.RaftIndex, Term: 2}, err
	}
	var found store.Reading
	var rejected *store.Error
	if r.At == 0 {
		found, rejected = m.st.Read(r.Key, r.Recursive)
	} else {
		found, rejected = store.ReadPast([]*store.Store{m.st}, r.Key, r.Recursive, r.At, r.Partial)
		found.Index = r.At
	}
	if rejected != nil {
		return cluster.Answer{}, rejected
	}
	return cluster.Answer{Event: found.Event, Tree: found.Tree, Index: found.Index, RaftIndex: found.RaftIndex, Term: 2}, nil
}

func (m *member) WaitIndex(_ context.Context, _ store.Key, index uint64, _ time.Duration) error {
	if index > m.st.Frontier() {
		return cluster.ErrIndexNotReached // without raft no write is pending
	}
	return nil
}

func (m *member) Watch(_ context.Context, req watch.Request) (*watch.Watcher, cluster.Answer, error) {
	if err := m.reject(req.Key.CheckLength()); err != nil {
		return nil, cluster.Answer{}, err
	}
	w, err := m.hub.Watch(req)
	if err != nil {
		return nil, cluster.Answer{}, err
	}
	_, raftIndex := m.st.Position()
	return w, cluster.Answer{Index: w.Index(), RaftIndex: raftIndex, Term: 2}, nil
}

func (m *member) Auth(context.Context) (*v2auth.Table, error) { return m.users.Load(), nil }

func (m *member) LocalAuth() (*v2auth.Table, bool) { return m.users.Load(), true }

func (m *member) AuthTables(context.Context) (*v2auth.Table, *v3auth.Table, error) {
	return m.users.Load(), noV3Users, nil
}

func (m *member) LocalAuthTables() (*v2auth.Table, *v3auth.Table, bool) {
	return m.users.Load(), noV3Users, true
}

func (m *member) OnAuthChange(enforce func()) (remove func()) {
	m.enforcers.Store(&enforce, nil)
	return func() { m.enforcers.Delete(&enforce) }
}

func (m *member) ChangeAuthIf(_ context.Context, c *v2auth.Command, allow func() error) (before, after *v2auth.Table, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if allow != nil {
		if err := allow(); err != nil {
			return nil, nil, err
		}
	}
	before = m.users.Load()
	if after, err = before.Apply(c); err != nil {
		return nil, nil, err
	}
	m.users.Store(after)
	m.hub.EndDenied()
	for enforce := range m.enforcers.Range {
		(*enforce.(*func()))()
	}
	return before, after, nil
}

func (m *member) Leader() (cluster.Member, bool) {
	if m.failing() != nil {
		return cluster.Member{}, false
	}
	return founders()[1], true
}

func (m *member) Status() cluster.Status {
	raftIndex, index, hash := m.st.Digest()
	s := cluster.Status{
		ClusterID: testClusterID, ID: testMemberID, Name: "default", Leader: testMemberID, Term: 2,
		StartTime: apitest.Now.Add(-time.Minute), LeaderSince: apitest.Now.Add(-45 * time.Second),
		ClosedIndex: index, Watchers: m.hub.Watchers(), Meta: cluster.MetaStatus{Leader: testMemberID, Term: 3},
		Groups: []cluster.GroupStatus{{
			Leader: testMemberID, Term: 2, RaftIndex: raftIndex, Index: index, Hash: hash, Voters: []uint64{testMemberID}, Keys: m.st.Stats(),
		}},
	}
	s.AppendsSent = peer.Flow{Count: 7, MessageRate: 3.5, BytesRate: 350}
	s.Followers = []cluster.Follower{
		{ID: 0xb, Appends: peer.Appends{Sent: 7, Failed: 1, Latency: peer.Latency{Current: 2, Average: 1.5, StandardDeviation: 0.5, Minimum: 1, Maximum: 2}}},
		{ID: 0xc}, // has never been reached
	}
	if m.failing() != nil {
		s.Leader, s.LeaderSince = 0, time.Time{}
	}
	return s
}

func (m *member) OpenBackup(context.Context) (*store.Backup, error) {
	if err := m.failing(); err != nil {
		return nil, err
	}
	return store.NewBackup([]*store.Store{m.st}, backup.Info{
		ClusterID: testClusterID, Index: m.st.Frontier(), Groups: 1, Time: apitest.Now, Version: "2.3.8",
	})
}

func (m *member) Healthy(context.Context) error { return m.failing() }

func (m *member) CatchUp(context.Context, time.Duration) error { return m.failing() }

func (m *member) ReadOnly() bool { return errors.Is(m.failing(), cluster.ErrReadOnly) }

func (m *member) CaughtUp() bool { return m.failing() == nil }

// addedID is the id of the members that a test adds.
const addedID = 0x0282b16e923af92f // with a leading zero, which is not shown

func founders() []cluster.Member {
	return []cluster.Member{
		{ID: 0x2dec428604ddde4d, PeerURLs: []string{"http://127.0.0.1:2390"}},
		{
			ID: testMemberID, Name: "default", PeerURLs: []string{"http://127.0.0.1:2380"},
			ClientURLs: []string{"http://127.0.0.1:2379", "http://127.0.0.1:4001"},
		},
	}
}

func (m *member) Members() []cluster.Member {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.members)
}

func (m *member) CurrentMembers(context.Context) ([]cluster.Member, error) {
	return m.Members(), m.failing()
}

func (m *member) AddMember(_ context.Context, peerURLs cluster.PeerURLs) (cluster.Member, error) {
	if err := m.failing(); err != nil {
		return cluster.Member{}, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	added := cluster.Member{ID: addedID, PeerURLs: peerURLs}
	m.members = slices.Insert(m.members, 0, added)
	return added, nil
}

func (m *member) RemoveMember(_ context.Context, id uint64) error {
	return m.change(id, func(i int) { m.members = slices.Delete(m.members, i, i+1) })
}

func (m *member) UpdateMember(_ context.Context, id uint64, peerURLs cluster.PeerURLs) error {
	return m.change(id, func(i int) { m.members[i].PeerURLs = peerURLs })
}

func (m *member) change(id uint64, do func(i int)) error {
	if err := m.failing(); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.IndexFunc(m.members, func(o cluster.Member) bool { return o.ID == id })
	if i < 0 {
		return cluster.ErrNoMember
	}
	do(i)
	return nil
}

func set(m *member, key, value string) {
	m.apply(store.Command{Op: store.OpSet, Key: store.ParseKey(key), Value: value})
}
