package cluster_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/lni/dragonboat/v4/raftio"
	pb "github.com/lni/dragonboat/v4/raftpb"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

var hostileBatches = flag.Int("hostile-batches", 2000, "how many batches TestHostileMember sends")

// hostile is an attacker with a member's data directory, who sends arbitrary raft messages.
type hostile struct {
	*peer.Transport
	cluster, self uint64
	rng           *rand.Rand
}

func newHostile(t *testing.T, c *clustertest.Cluster, i int, rng *rand.Rand) *hostile {
	t.Helper()
	var id struct {
		ClusterID, MemberID, Instance uint64 `json:",string"`
		Boots                         uint64
	}
	b, err := os.ReadFile(filepath.Join(c.Config(i).DataDir, "identity.json"))
	if err == nil {
		err = json.Unmarshal(b, &id)
	}
	if err != nil {
		t.Fatal(err)
	}
	where := map[uint64][]string{}
	for _, m := range c.Nodes[0].Members() {
		where[m.ID] = m.PeerURLs
	}
	h := &hostile{cluster: id.ClusterID, self: id.MemberID, rng: rng}
	h.Transport = peer.New(peer.Config{
		Cluster: id.ClusterID, Self: id.MemberID, Origin: peer.Origin{Instance: id.Instance, Boots: id.Boots + 1},
		Addresses: func(member uint64) []string { return where[member] }, Logger: zerolog.Nop(),
		Dialer: peer.Dialer{Network: c.Host(i)},
	})
	t.Cleanup(func() { _ = h.Close() })
	return h
}

// number returns a value at or next to a boundary.
func (h *hostile) number() uint64 {
	edges := []uint64{0, 1, 2, 3, 5, 8, 12, 20, 1 << 20, 1 << 32, 1 << 62, 1 << 63, 1<<64 - 1}
	return edges[h.rng.IntN(len(edges))] + uint64(h.rng.IntN(3)) - 1
}

func (h *hostile) entry(index, term uint64) pb.Entry {
	e := pb.Entry{Type: pb.EntryType(h.rng.IntN(6) - 1), Index: index, Term: term, Key: uint64(h.rng.IntN(3)), ClientID: uint64(h.rng.IntN(3)), SeriesID: uint64(h.rng.IntN(2))}
	e.Cmd = make([]byte, h.rng.IntN(12))
	for i := range e.Cmd {
		e.Cmd[i] = byte(h.rng.IntN(256))
	}
	if len(e.Cmd) > 0 && h.rng.IntN(2) == 0 {
		e.Cmd[0] = 0
	}
	if h.rng.IntN(3) == 0 {
		e.Index, e.Term = h.number(), h.number()
	}
	return e
}

// message returns a raft message with a random type, group and content.
func (h *hostile) message(to uint64) pb.Message {
	m := pb.Message{
		Type: pb.MessageType(h.rng.IntN(33) - 2), From: h.self, To: to, ShardID: uint64(h.rng.IntN(5)),
		Term: h.number(), LogTerm: h.number(), LogIndex: h.number(), Commit: h.number(),
		Reject: h.rng.IntN(2) == 0, Hint: h.number(), HintHigh: h.number(),
	}
	if h.rng.IntN(2) == 0 {
		m.Term = uint64(h.rng.IntN(8))
	}
	if h.rng.IntN(4) == 0 {
		if m.LogIndex > 3 && m.LogIndex < 100 {
			m.LogIndex += 1000 // raft rightly accepts matching entries from a leader
		}
		for i := range uint64(h.rng.IntN(4)) {
			m.Entries = append(m.Entries, h.entry(m.LogIndex+1+i, m.Term))
		}
	}
	if h.rng.IntN(20) == 0 {
		m.Snapshot = pb.Snapshot{Index: h.number(), Term: h.number(), Filepath: "/"}
	}
	return m
}

func (h *hostile) chunk(to uint64) pb.Chunk {
	c := pb.Chunk{
		DeploymentId: h.cluster, BinVer: raftio.TransportBinVersion, From: h.self, ReplicaID: to, ShardID: uint64(h.rng.IntN(5)),
		ChunkId: uint64(h.rng.IntN(2)), FileChunkId: uint64(h.rng.IntN(2)), ChunkCount: h.number(), Index: h.number(), Term: h.number(),
		Data: []byte("x"), ChunkSize: 1, HasFileInfo: h.rng.IntN(4) == 0, Witness: h.rng.IntN(4) == 0,
		Membership: pb.Membership{ConfigChangeId: h.number(), Addresses: map[uint64]string{to: peer.Target(to)}},
	}
	c.Filepath = []string{"/", "", "..", fmt.Sprintf("snapshot-%016X.gbsnap", c.Index)}[h.rng.IntN(4)]
	return c
}

// flood sends a member batches and parts of snapshots.
func (h *hostile) flood(t *testing.T, to uint64, batches int) {
	t.Helper()
	conn, err := h.GetConnection(t.Context(), peer.Target(to))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	for i := range batches {
		b := pb.MessageBatch{DeploymentId: h.cluster, SourceAddress: peer.Target(h.self), BinVer: raftio.TransportBinVersion}
		for range 1 + h.rng.IntN(5) {
			b.Requests = append(b.Requests, h.message(to))
		}
		if err := conn.SendMessageBatch(b); err != nil {
			t.Fatal(err)
		}
		if i%50 == 0 {
			h.sendChunk(t, to)
		}
	}
}

func (h *hostile) sendChunk(t *testing.T, to uint64) {
	t.Helper()
	conn, err := h.GetSnapshotConnection(t.Context(), peer.Target(to))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SendChunk(h.chunk(to)) // the receiver may have closed the connection
}

// Two of three members survive any messages from the third, and accept writes again when it stops.
func TestHostileMember(t *testing.T) {
	simtest.Run(t, func(t *testing.T) {
		const seed = 20261219 // the same messages each time
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: 2})
		for i := range 20 {
			mustPut(t, c.Nodes[i%3], fmt.Sprintf("/d%d", i), "x")
		}
		c.Stop(2)
		h := newHostile(t, c, 2, rand.New(rand.NewPCG(seed, 1)))
		for _, n := range c.Nodes[:2] {
			h.flood(t, n.Status().ID, *hostileBatches/2)
		}
		_ = h.Close()
		for i, n := range c.Nodes[:2] {
			select {
			case err := <-n.Failed():
				t.Fatalf("member %d: %v", i, err)
			default:
			}
		}
		poll.Until(t, "the others write again", func() bool {
			_, err := c.Nodes[0].Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey("/still"), Value: "here"}, 0)
			return err == nil
		})
	})
}
