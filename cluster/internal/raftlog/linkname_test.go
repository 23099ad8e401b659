package raftlog

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"
	sm "github.com/lni/dragonboat/v4/statemachine"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// laggard is a transport to a follower that acknowledges no entry. Once it is awake, it responds to heartbeats and
// reports the size of a message with several entries.
type laggard struct {
	raftio.ITransport
	respond raftio.MessageHandler
	awake   atomic.Bool
	sizes   chan int
}

func (l *laggard) Create(_ config.NodeHostConfig, respond raftio.MessageHandler, _ raftio.ChunkHandler) raftio.ITransport {
	l.respond = respond
	return l
}

func (*laggard) Validate(string) bool { return true }
func (*laggard) Name() string         { return "laggard" }
func (*laggard) Start() error         { return nil }
func (*laggard) Close() error         { return nil }

func (l *laggard) GetConnection(context.Context, string) (raftio.IConnection, error) {
	return laggardConnection{l}, nil
}

type laggardConnection struct{ *laggard }

func (laggardConnection) Close() {}

func (c laggardConnection) SendMessageBatch(batch raftpb.MessageBatch) error {
	for _, m := range batch.Requests {
		switch {
		case !c.awake.Load():
		case m.Type == raftpb.Heartbeat:
			c.respond(raftpb.MessageBatch{DeploymentId: batch.DeploymentId, BinVer: batch.BinVer, Requests: []raftpb.Message{
				{Type: raftpb.HeartbeatResp, ShardID: m.ShardID, From: m.To, To: m.From, Term: m.Term},
			}})
		case len(m.Entries) > 2:
			select {
			case c.sizes <- m.Size():
			default:
			}
		}
	}
	return nil
}

// A leader repeats this message for each response to a heartbeat, so it must not grow with the follower's lag.
func TestMessageToALaggingFollowerIsBounded(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c := testConfig(t.TempDir())
	follower := &laggard{sizes: make(chan int, 1)}
	hostConfig := c.nodeHostConfig(nil)
	hostConfig.Expert.TransportFactory = follower
	must(t, shrinkBuffers())
	host, err := dragonboat.NewNodeHost(hostConfig)
	must(t, err)
	defer host.Close()
	const shard = 1
	replica := c.replicaConfig(datadir.Replica{})
	replica.ShardID, replica.OrderedConfigChange = shard, false
	must(t, host.StartReplica(map[uint64]string{1: hostConfig.RaftAddress}, false, func(_, _ uint64) sm.IStateMachine { return fixedState{} }, replica))
	onceElected := func(request func() error) {
		var err error
		poll.Until(t, "there is a leader", func() bool { err = request(); return !errors.Is(err, dragonboat.ErrShardNotReady) })
		must(t, err)
	}
	onceElected(func() error { return host.SyncRequestAddNonVoting(ctx, shard, 2, "follower", 0) })
	for range 12 {
		onceElected(func() error {
			_, err := host.SyncPropose(ctx, host.GetNoOPSession(shard), make([]byte, 128<<10))
			return err
		})
	}
	follower.awake.Store(true)
	select {
	case size := <-follower.sizes:
		if size > 1<<20 {
			t.Errorf("the message has %d bytes", size)
		}
	case <-ctx.Done():
		t.Fatal("the leader has sent no entries")
	}
}
