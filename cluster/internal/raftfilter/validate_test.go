package raftfilter

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	pb "github.com/lni/dragonboat/v4/raftpb"
)

const alice, bob = 0xa1, 0xb0

func anyProposal(uint64, []byte) error { return nil }

// replica is a replica whose log has entries of term 3 from 5 to 20, of which 10 are known to be committed.
type replica struct {
	behind       uint64
	voter, grown bool
}

func (r *replica) Position(shard uint64) (Position, bool) {
	return Position{Term: 4, Commit: 10, Last: 20, Grown: r.grown}, shard == 1
}

func (*replica) Log(_, index uint64) (last, term uint64, ok bool) {
	if index < 5 || index > 20 {
		return 20, 0, true
	}
	return 20, 3, true
}
func (r *replica) Votes(uint64) bool            { return r.voter }
func (r *replica) Behind(_, _, expected uint64) { r.behind = expected }

// filtered returns what bob's raft gets of alice's messages.
func filtered(r Replicas, messages ...pb.Message) []pb.Message {
	for i := range messages {
		m := &messages[i]
		m.From, m.To, m.ShardID = alice, bob, max(m.ShardID, 1)
	}
	kept, _ := New(Config{Replicas: r, Rejected: func(*pb.Message, error) {}}).Receive(messages, anyProposal, 0)
	return kept
}

func entry(index, term uint64) pb.Entry {
	return pb.Entry{Type: pb.EncodedEntry, Index: index, Term: term, Key: 1, ClientID: 1, Cmd: []byte("\x00x")}
}

func change(index uint64, cc pb.ConfigChange) pb.Entry {
	return pb.Entry{Type: pb.ConfigChangeEntry, Index: index, Term: 4, Cmd: pb.MustMarshal(&cc)}
}

// Valid messages pass the filter, and a single invalid field drops them.
func TestMessagesThatReplicasSend(t *testing.T) {
	add := pb.ConfigChange{Type: pb.AddNode, ReplicaID: 9, Address: "9"}
	good := map[string]pb.Message{
		"append":           {Type: pb.Replicate, Term: 4, LogIndex: 20, LogTerm: 3, Entries: []pb.Entry{entry(21, 3), entry(22, 4)}},
		"first append":     {Type: pb.Replicate, Term: 4, Entries: []pb.Entry{{Index: 1, Term: 1}, change(2, add)}},
		"empty append":     {Type: pb.Replicate, Term: 4, LogIndex: 20, LogTerm: 3, Commit: 20},
		"acknowledgement":  {Type: pb.ReplicateResp, Term: 4, LogIndex: 25},
		"rejection":        {Type: pb.ReplicateResp, Term: 4, LogIndex: 25, Reject: true, Hint: 1 << 40},
		"vote":             {Type: pb.RequestVote, Term: 90_000, LogIndex: 1 << 40, LogTerm: 5},
		"heartbeat":        {Type: pb.Heartbeat, Term: 5, Commit: 10},
		"proposal":         {Type: pb.Propose, Entries: []pb.Entry{entry(0, 0)}},
		"read":             {Type: pb.ReadIndex, Hint: 1, HintHigh: 2},
		"transfer":         {Type: pb.LeaderTransfer, Hint: 7},
		"snapshot arrived": {Type: pb.SnapshotReceived},
	}
	for name, m := range good {
		if got := filtered(&replica{}, m); len(got) != 1 {
			t.Errorf("%s: refused", name)
		}
	}
	broken := func(name string, f func(*pb.Message)) pb.Message {
		m := good[name]
		m.Entries = append([]pb.Entry(nil), m.Entries...)
		f(&m)
		return m
	}
	for name, m := range map[string]pb.Message{
		"no term":             broken("append", func(m *pb.Message) { m.Term = 0 }),
		"a term without end":  broken("heartbeat", func(m *pb.Message) { m.Term = 1<<64 - 1 }),
		"a term in a request": broken("read", func(m *pb.Message) { m.Term = 4 }),
		"a gap":               broken("append", func(m *pb.Message) { m.Entries[1].Index++ }),
		"another place":       broken("append", func(m *pb.Message) { m.LogIndex++ }),
		"terms that fall":     broken("append", func(m *pb.Message) { m.Entries[1].Term = 2 }),
		"terms to come":       broken("append", func(m *pb.Message) { m.Entries[1].Term = 5 }),
		"no term before":      broken("append", func(m *pb.Message) { m.LogTerm = 0 }),
		"no key":              broken("append", func(m *pb.Message) { m.Entries[1].Key = 0 }),
		"no client":           broken("proposal", func(m *pb.Message) { m.Entries[0].ClientID = 0 }),
		"a session":           broken("proposal", func(m *pb.Message) { m.Entries[0].SeriesID = 1 }),
		"compressed":          broken("proposal", func(m *pb.Message) { m.Entries[0].Cmd = []byte("\x02x") }),
		"nothing proposed":    broken("proposal", func(m *pb.Message) { m.Entries = nil }),
		"a leader's entry":    broken("proposal", func(m *pb.Message) { m.Entries[0] = pb.Entry{} }),
		"a type of no entry":  broken("append", func(m *pb.Message) { m.Entries[0].Type = 3 }),
		"a target":            broken("first append", func(m *pb.Message) { m.Entries[1] = change(2, pb.ConfigChange{ReplicaID: 9, Address: "8"}) }),
		"a witness": broken("first append", func(m *pb.Message) {
			m.Entries[1] = change(2, pb.ConfigChange{Type: pb.AddWitness, ReplicaID: 9, Address: "9"})
		}),
		"no change":            broken("first append", func(m *pb.Message) { m.Entries[1].Cmd = []byte{0xff} }),
		"two changes":          broken("first append", func(m *pb.Message) { m.Entries = append(m.Entries, change(3, add)) }),
		"too far acknowledged": broken("acknowledgement", func(m *pb.Message) { m.LogIndex = 1 << 40 }),
		"no context":           broken("read", func(m *pb.Message) { m.Hint = 0 }),
		"no target":            broken("transfer", func(m *pb.Message) { m.Hint = 0 }),
		"a snapshot inside":    broken("heartbeat", func(m *pb.Message) { m.Snapshot.Index = 9 }),
		"entries":              broken("vote", func(m *pb.Message) { m.Entries = []pb.Entry{entry(1, 1)} }),
		"another group":        broken("heartbeat", func(m *pb.Message) { m.ShardID = 2 }),
	} {
		if got := filtered(&replica{}, m); len(got) != 0 {
			t.Errorf("%s: %+v came through", name, got)
		}
	}
}

// Dragonboat's local message types and unknown types are dropped.
func TestTypesThatReplicasSend(t *testing.T) {
	remote := []pb.MessageType{
		pb.NoOP, pb.Propose, pb.Replicate, pb.ReplicateResp, pb.RequestVote, pb.RequestVoteResp, pb.Heartbeat, pb.HeartbeatResp, pb.ReadIndex,
		pb.ReadIndexResp, pb.SnapshotReceived, pb.LeaderTransfer, pb.TimeoutNow, pb.RateLimit, pb.RequestPreVote, pb.RequestPreVoteResp,
	}
	for kind := pb.MessageType(-2); kind < 110; kind++ {
		want := 0
		for _, r := range remote {
			if r == kind {
				want = 1
			}
		}
		m := pb.Message{Type: kind, Term: 4, Hint: 1}
		if kind == pb.Propose || kind == pb.ReadIndex || kind == pb.LeaderTransfer || kind == pb.SnapshotReceived {
			m.Term = 0
		}
		if kind == pb.Propose {
			m.Entries = []pb.Entry{entry(0, 0)}
		}
		if got := filtered(&replica{}, m); len(got) != want {
			t.Errorf("type %d: %d came through, want %d", kind, len(got), want)
		}
	}
}

// Dragonboat panics if the commit index of a heartbeat is beyond its log.
func TestHeartbeatsThatCommit(t *testing.T) {
	beat := pb.Message{Type: pb.Heartbeat, Term: 5, Commit: 15, Hint: 8, ShardID: 1, From: alice, To: bob}
	safe := beat
	safe.Commit = 10
	appended := pb.Message{Type: pb.Replicate, Term: 5, LogIndex: 15, LogTerm: 3, Commit: 15, ShardID: 1, From: alice, To: bob}
	if diff := cmp.Diff([]pb.Message{safe, appended}, filtered(&replica{}, beat), cmpopts.IgnoreUnexported(pb.Snapshot{})); diff != "" {
		t.Error(diff)
	}
	r := &replica{}
	beat.Commit = 21
	if got := filtered(r, beat); len(got) != 1 || got[0].Commit != 10 || r.behind != 21 {
		t.Errorf("a log that ends too early: %+v, told %d", got, r.behind)
	}
	r = &replica{grown: true}
	if got := filtered(r, beat); len(got) != 1 || got[0].Commit != 10 || r.behind != 0 {
		t.Errorf("a leader that lies: %+v, told %d", got, r.behind)
	}
}

// A configuration change is accepted once the previous one is committed or overwritten.
func TestOneUncommittedConfigChange(t *testing.T) {
	cc := pb.ConfigChange{Type: pb.RemoveNode, ReplicaID: 9}
	app := func(commit uint64, entries ...pb.Entry) pb.Message {
		return pb.Message{Type: pb.Replicate, Term: 4, LogIndex: entries[0].Index - 1, LogTerm: 3, Commit: commit, Entries: entries}
	}
	if got := filtered(&replica{}, app(20, change(21, cc)), app(20, entry(22, 4), change(23, cc))); len(got) != 1 {
		t.Errorf("%d came through with a change before the first is committed", len(got))
	}
	if got := filtered(&replica{}, app(20, change(21, cc)), app(21, change(22, cc)), app(21, entry(22, 4), change(23, cc))); len(got) != 3 {
		t.Errorf("%d came through of three in turn", len(got))
	}
}

func TestSnapshotChunks(t *testing.T) {
	start := func(f func(*pb.Chunk)) *pb.Chunk {
		c := pb.Chunk{
			From: alice, ReplicaID: bob, ShardID: 1, Index: 30, Term: 4, Data: []byte("x"), ChunkSize: 1, Filepath: "/any/snapshot-000000000000001E.gbsnap",
			Membership: pb.Membership{ConfigChangeId: 1, Addresses: map[uint64]string{alice: Target(alice)}},
		}
		f(&c)
		return &c
	}
	filter := New(Config{Replicas: &replica{voter: true}})
	var s Snapshot
	for i := range uint64(3) {
		if err := filter.CheckChunk(&s, start(func(c *pb.Chunk) { c.ChunkId, c.FileChunkId = i, i })); err != nil {
			t.Errorf("part %d: %v", i, err)
		}
	}
	for name, f := range map[string]func(*pb.Chunk){
		"another path":   func(c *pb.Chunk) { c.Filepath = "/" },
		"another group":  func(c *pb.Chunk) { c.ShardID = 2 },
		"not the first":  func(c *pb.Chunk) { c.ChunkId, c.FileChunkId = 1, 1 },
		"another file":   func(c *pb.Chunk) { c.FileChunkId = 1 },
		"a term to come": func(c *pb.Chunk) { c.Term = 5 },
		"no end":         func(c *pb.Chunk) { c.Index = 1 << 63; c.Filepath = "snapshot-8000000000000000.gbsnap" },
		"another size":   func(c *pb.Chunk) { c.ChunkSize = 9 },
		"nobody":         func(c *pb.Chunk) { c.Membership.Addresses = nil },
		"a learner":      func(c *pb.Chunk) { c.Membership.NonVotings = map[uint64]string{bob: Target(bob)} },
		"a witness":      func(c *pb.Chunk) { c.Membership.Witnesses = map[uint64]string{7: "7"} },
		"another target": func(c *pb.Chunk) { c.Membership.Addresses[7] = "8" },
	} {
		if err := filter.CheckChunk(&Snapshot{}, start(f)); err == nil {
			t.Errorf("%s: taken", name)
		}
	}
}
