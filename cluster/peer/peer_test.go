package peer

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/raftio"
	pb "github.com/lni/dragonboat/v4/raftpb"
	"github.com/rs/zerolog"
	"go.uber.org/goleak"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

const (
	testCluster = 0xc1
	alice       = 0xa1
	bob         = 0xb0
)

// testMember is one member's transport on a real port.
type testMember struct {
	*Transport
	addr     string
	messages chan pb.MessageBatch
	chunks   chan pb.Chunk
}

// instanceOf is the instance number that a member is known by.
func instanceOf(id uint64) uint64 { return id << 8 }

// anyReplica has a position that fits all valid messages of these tests.
type anyReplica struct{}

func (anyReplica) Position(uint64) (Position, bool)                   { return Position{Term: 100, Last: 100}, true }
func (anyReplica) Log(uint64, uint64) (last, term uint64, ok bool)    { return 100, 1, true }
func (anyReplica) Votes(uint64) bool                                  { return true }
func (anyReplica) CheckProposal(uint64, uint64, *Claim, []byte) error { return nil }
func (anyReplica) Behind(uint64, uint64, uint64)                      {}
func (anyReplica) PausesSnapshots(uint64, uint64) bool                { return false }
func (anyReplica) Removed(uint64) (commit, term uint64, ok bool)      { return 0, 0, false }

func (anyReplica) BeginSnapshot(bool, uint64, uint64, uint64, func()) (chunk func([]byte), end func(bool)) {
	return nil, nil
}

// startMember listens as self; where says how to reach the others.
func startMember(t *testing.T, self uint64, where map[uint64]string) *testMember {
	t.Helper()
	return startMemberOn(t, listenOnLoopback(t), self, where)
}

func listenOnLoopback(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func startMemberOn(t *testing.T, l net.Listener, self uint64, where map[uint64]string) *testMember {
	s := &testMember{addr: l.Addr().String(), messages: make(chan pb.MessageBatch, 100), chunks: make(chan pb.Chunk, 100)}
	where[self] = "http://" + s.addr
	s.Transport = New(Config{Cluster: testCluster, Self: self, Logger: zerolog.Nop(), Addresses: func(id uint64) []string {
		if u, ok := where[id]; ok {
			return []string{u}
		}
		return nil
	}, Replicas: anyReplica{}, Instance: func(id uint64) uint64 { return instanceOf(id) }, Origin: Origin{instanceOf(self), 1}})
	s.Create(config.NodeHostConfig{}, func(b pb.MessageBatch) {
		select {
		case s.messages <- b:
		default: // more than a test looks at
		}
	}, func(c pb.Chunk) bool { s.chunks <- c; return true })
	_ = s.Start()
	srv := NewServer(s.Transport, Info{
		Cluster: "c1",
		Members: func() []Member { return []Member{{ID: alice, PeerURLs: []string{"http://a:1"}, Name: "alice"}} },
		Join:    func(context.Context, JoinRequest) (JoinResponse, error) { return JoinResponse{}, &RefusedError{"no"} },
		Store:   func(context.Context, StoreRequest, io.Writer) error { return &RefusedError{"no"} },
		Version: func() any { return map[string]string{"etcdserver": "2.3.8"} },
	}, zerolog.Nop())
	served := make(chan error, 1)
	go func() { served <- srv.Serve(l) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute) // a client's spare connection counts for 5 s
		defer cancel()
		if err := srv.Close(ctx); err != nil {
			t.Error(err)
		}
		if err := <-served; err != nil {
			t.Error(err)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

func pair(t *testing.T) (a, b *testMember) {
	where := make(map[uint64]string)
	return startMember(t, alice, where), startMember(t, bob, where)
}

func batchFrom(from, to uint64, term uint64) pb.MessageBatch {
	return pb.MessageBatch{
		DeploymentId: testCluster, SourceAddress: Target(from), BinVer: 210,
		Requests: []pb.Message{{
			Type: pb.Replicate, From: from, To: to, ShardID: 1, Term: term, LogIndex: 6, LogTerm: 1,
			Entries: []pb.Entry{{Type: pb.EncodedEntry, Index: 7, Term: 1, Key: 1, ClientID: 1, Cmd: []byte("\x00hello")}},
		}},
	}
}

func chunkFrom(from, to uint64, data []byte) pb.Chunk {
	return pb.Chunk{
		From: from, ReplicaID: to, ShardID: 1, DeploymentId: testCluster, BinVer: raftio.TransportBinVersion,
		Index: 10, Term: 1, Data: data, ChunkSize: uint64(len(data)), Filepath: "/x/snapshot-000000000000000A.gbsnap",
		Membership: pb.Membership{ConfigChangeId: 1, Addresses: map[uint64]string{from: Target(from)}, NonVotings: map[uint64]string{}},
	}
}

func receive[T any](t *testing.T, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(time.Minute):
		t.Fatal("nothing arrived")
		panic("unreachable")
	}
}

func TestMessagesAndChunksArrive(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	t.Run("", func(t *testing.T) {
		a, b := pair(t)
		conn, err := a.GetConnection(t.Context(), Target(bob))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		for term := range uint64(50) {
			if err := conn.SendMessageBatch(batchFrom(alice, bob, term+1)); err != nil {
				t.Fatal(err)
			}
		}
		for term := range uint64(50) {
			got := receive(t, b.messages)
			if m := got.Requests[0]; m.Term != term+1 || string(m.Entries[0].Cmd) != "\x00hello" {
				t.Fatalf("message %d arrived as %+v", term, m)
			}
		}
		if _, ok := b.Alive(alice); !ok {
			t.Error("bob has not heard of alice")
		}
		snap, err := a.GetSnapshotConnection(t.Context(), Target(bob))
		if err != nil {
			t.Fatal(err)
		}
		if err := snap.SendChunk(chunkFrom(alice, bob, bytes.Repeat([]byte("x"), 2<<20))); err != nil {
			t.Fatal(err)
		}
		snap.Close()
		if c := receive(t, b.chunks); c.ChunkId != 0 || len(c.Data) != 2<<20 {
			t.Errorf("chunk %d with %d bytes arrived", c.ChunkId, len(c.Data))
		}
	})
}

// Messages to an unreachable member are dropped without an error, and arrive again when it is back.
func TestReconnect(t *testing.T) {
	where := make(map[uint64]string)
	a := startMember(t, alice, where)
	where[bob] = "http://127.0.0.1:1" // nobody listens there
	conn, err := a.GetConnection(t.Context(), Target(bob))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SendMessageBatch(batchFrom(alice, bob, 1)); err != nil {
		t.Fatalf("a member out of reach is an error: %v", err)
	}
	b := startMember(t, bob, where)
	poll.Until(t, "a message has arrived after the member came back", func() bool {
		if err := conn.SendMessageBatch(batchFrom(alice, bob, 2)); err != nil {
			t.Fatal(err)
		}
		return len(b.messages) > 0
	})
}

// The first message after a restart of the receiver must arrive. Between two followers it is a
// vote.
func TestFirstMessageAfterRestart(t *testing.T) {
	where := make(map[uint64]string)
	a := startMember(t, alice, where)
	conn, err := a.GetConnection(t.Context(), Target(bob))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	for life := range uint64(3) {
		t.Run("", func(t *testing.T) {
			b := startMember(t, bob, where)
			if link := conn.(*messageConn).link; link != nil {
				receive(t, link.gone)
			}
			if err := conn.SendMessageBatch(batchFrom(alice, bob, life+1)); err != nil {
				t.Fatal(err)
			}
			if got := receive(t, b.messages); got.Requests[0].Term != life+1 {
				t.Errorf("term %d arrived, want %d", got.Requests[0].Term, life+1)
			}
		}) // the cleanup closes bob's connections
	}
}

// upgradeAs asks b for a raft connection, with the given ids and origin.
func upgradeAs(t *testing.T, b *testMember, cluster, from, to uint64, o Origin) *call {
	t.Helper()
	v := New(Config{Cluster: cluster, Self: from, Origin: o})
	c, err := v.call(t.Context(), "http://"+b.addr, to, http.MethodGet, raftPath, http.Header{"Connection": {"Upgrade"}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.conn.Close() })
	return c
}

func TestNonMembersAreRejected(t *testing.T) {
	_, b := pair(t)
	known := Origin{instanceOf(alice), 1}
	b.cfg.Admit = func(member uint64, c *Claim) error {
		if !c.RunsFrom(instanceOf(member)) {
			return ErrForeignData
		}
		return nil
	}
	for _, tc := range []struct {
		name     string
		cluster  uint64
		from, to uint64
		origin   Origin
		status   int
	}{
		{"another target", testCluster, alice, alice, known, http.StatusPreconditionFailed},
		{"an unknown member", testCluster, 0x99, bob, Origin{instanceOf(0x99), 1}, http.StatusPreconditionFailed},
		{"itself", testCluster, bob, bob, Origin{instanceOf(bob), 1}, http.StatusPreconditionFailed},
		{"made up", testCluster, alice, bob, Origin{7, 1}, http.StatusConflict},
		{"another cluster", 0xdead, alice, bob, known, http.StatusMisdirectedRequest},
		{"a member", testCluster, alice, bob, known, http.StatusSwitchingProtocols},
	} {
		t.Run(tc.name, func(t *testing.T) {
			h := upgradeAs(t, b, tc.cluster, tc.from, tc.to, tc.origin).resp
			if h.StatusCode != tc.status {
				t.Errorf("%s, want %d", h.Status, tc.status)
			}
			if h.StatusCode != http.StatusSwitchingProtocols && (h.Header.Get(headerOwn) != "" || h.Header.Get(headerBoots) != "") {
				t.Errorf("it tells a stranger %v", h.Header)
			}
		})
	}
}

// A rejected request for a store gets no proofs.
func TestRejectedStoreProvesNothing(t *testing.T) {
	_, b := pair(t)
	v := New(Config{Cluster: testCluster, Self: alice, Origin: Origin{7, 1}})
	c, err := v.call(t.Context(), "http://"+b.addr, 0, http.MethodPost, storePath+"?group=0", http.Header{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.conn.Close()
	if h := c.resp.Header; c.resp.StatusCode != http.StatusConflict || h.Get(headerOwn) != "" || h.Get(headerOther) != "" {
		t.Errorf("%s, and it tells a stranger %v", c.resp.Status, h)
	}
}

// Probe can be cancelled while it waits for a silent server.
func TestProbeEndsWithItsContext(t *testing.T) {
	l := listenOnLoopback(t)
	defer l.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		_, _ = conn.Read(make([]byte, 1)) // the request has arrived
		cancel()
		_, _ = io.Copy(io.Discard, conn)
	}()
	a := New(Config{Self: alice, Addresses: func(uint64) []string { return []string{"http://" + l.Addr().String()} }})
	if err := a.Probe(ctx, bob); !errors.Is(err, context.Canceled) {
		t.Errorf("it ends with: %v", err)
	}
}

// A recorded proof cannot be replayed on another connection.
func TestProofsCannotBeReplayed(t *testing.T) {
	_, b := pair(t)
	b.cfg.Admit = func(_ uint64, c *Claim) error {
		if !c.RunsFrom(instanceOf(alice)) {
			return ErrForeignData
		}
		return nil
	}
	overheard := make(http.Header)
	v := New(Config{Cluster: testCluster, Self: alice, Origin: Origin{instanceOf(alice), 1}})
	c, err := v.call(t.Context(), "http://"+b.addr, bob, http.MethodGet, raftPath, overheard)
	if err != nil {
		t.Fatal(err)
	}
	defer c.conn.Close()
	if c.resp.StatusCode != http.StatusSwitchingProtocols {
		t.Fatalf("the member itself gets %s", c.resp.Status)
	}
	req, err := http.NewRequest(http.MethodGet, "http://"+b.addr+raftPath, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header = overheard
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusConflict {
		t.Errorf("whoever repeats what it said gets %s", resp.Status)
	}
}

// A removed or wiped member gets the reason from any member, not only from the one it called.
func TestRejectionStatus(t *testing.T) {
	_, b := pair(t)
	for err, status := range map[error]int{ErrExpelled: http.StatusGone, ErrForeignData: http.StatusConflict} {
		b.cfg.Admit = func(uint64, *Claim) error { return err }
		if got := upgradeAs(t, b, testCluster, alice, 0x99, Origin{1, 1}).resp; got.StatusCode != status {
			t.Errorf("%v is answered with %s, want %d", err, got.Status, status)
		}
	}
}

func TestMembersAndVersion(t *testing.T) {
	a, _ := pair(t)
	described, err := new(Dialer).Describe(t.Context(), "http://"+a.addr)
	if err != nil {
		t.Fatal(err)
	}
	want := Member{ID: alice, PeerURLs: []string{"http://a:1"}, Name: "alice"}
	if diff := cmp.Diff(Description{Cluster: described.Cluster, Members: []Member{want}, Supported: formats.Cluster}, described); diff != "" || described.Cluster == "" {
		t.Error(diff)
	}
	for path, body := range map[string]string{"/version": `{"etcdserver":"2.3.8"}`, "/members": `[{"id":161,`} {
		resp, err := http.Get("http://" + a.addr + path)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if err != nil || !strings.HasPrefix(string(got), body) {
			t.Errorf("%s answers %q (%v), want %q…", path, got, err, body)
		}
	}
}

// call is search, but returns the first response from any server.
func (t *Transport) call(ctx context.Context, raw string, to uint64, method, request string, h http.Header) (*call, error) {
	return t.search(ctx, raw, to, method, request, h, func(*call) (bool, error) { return true, nil })
}
