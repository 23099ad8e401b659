package peer

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/raftio"
	pb "github.com/lni/dragonboat/v4/raftpb"
	"github.com/rs/zerolog"
)

// Config says who this member is and where the others are.
type Config struct {
	Cluster uint64
	Self    uint64
	Dialer  Dialer
	// Addresses returns the peer URLs of a member, nil for one that is not in
	// the cluster. It is asked at every connect, so a member may move.
	Addresses func(member uint64) []string
	// URLs are this member's own peer URLs, told to all it connects to, and Met hears of those of the members
	// that were admitted. It may be nil.
	URLs   []string
	Met    func(member uint64, urls []string)
	Origin Origin // what this member runs from
	// Instance returns the instance number by which a member is known, 0 if it is not. nil knows none.
	Instance func(member uint64) uint64
	// Admit returns nil if raft messages may be exchanged with a member that
	// claims c, or an error that may be ErrExpelled or ErrForeignData. nil admits all.
	Admit func(member uint64, c *Claim) error
	// Refused hears that another member has refused this one with ErrExpelled,
	// ErrForeignData or ErrOtherCluster, again at each try. It may be nil.
	Refused func(by uint64, err error)
	// Dialed hears how each attempt to connect to a member for raft messages has ended. It must not block and may be nil.
	Dialed func(member uint64, err error)
	// Silence is how long a member may say nothing before it counts as out of contact, 5 s at least.
	Silence time.Duration
	// Replicas knows this member's replicas.
	Replicas Replicas
	Logger   zerolog.Logger
}

// Target returns the raft target that stands for a member: its id, which
// never changes, so that moving a member does not touch raft membership.
func Target(member uint64) string { return strconv.FormatUint(member, 16) }

func parseTarget(target string) (uint64, error) {
	return strconv.ParseUint(target, 16, 64)
}

// Transport is the transport of one member. It is the TransportFactory that
// Dragonboat is configured with and the transport that factory makes.
// All methods may be called concurrently.
type Transport struct {
	cfg Config

	ctx  context.Context
	stop context.CancelFunc
	wg   sync.WaitGroup // connections being served

	mu       sync.Mutex
	messages raftio.MessageHandler // nil until Create
	chunks   raftio.ChunkHandler
	heard    map[uint64]contact
	open     map[*inbound]struct{}
	made     uint64               // connections there have been
	told     map[uint64]time.Time // when something was last told of a member
	closed   bool

	room      room // for large frames
	changes   changes
	appends   appends
	repeating sync.Map // shards whose replica is being told to stand
}

// contact is what is known of the raft traffic from one member.
type contact struct {
	since time.Time // start of the unbroken contact
	last  time.Time
}

// silence is the least Config.Silence. Leaders send heartbeats several times a second, but two followers
// have nothing to tell each other: see Alive.
const silence = 5 * time.Second

var (
	_ config.TransportFactory = (*Transport)(nil)
	_ raftio.ITransport       = (*Transport)(nil)
)

// New returns a transport that refuses raft connections until Dragonboat has
// created it.
func New(cfg Config) *Transport {
	ctx, stop := context.WithCancel(context.Background())
	cfg.Silence = max(cfg.Silence, silence)
	return &Transport{
		cfg: cfg, ctx: ctx, stop: stop,
		heard: make(map[uint64]contact),
		open:  make(map[*inbound]struct{}),
		told:  make(map[uint64]time.Time),
		room:  room{left: largeFrames},
	}
}

// Create implements config.TransportFactory.
func (t *Transport) Create(_ config.NodeHostConfig, m raftio.MessageHandler, c raftio.ChunkHandler) raftio.ITransport {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.messages, t.chunks = m, c
	return t
}

// Validate implements config.TransportFactory: targets are member ids.
func (t *Transport) Validate(target string) bool {
	id, err := parseTarget(target)
	return err == nil && id != 0
}

// Name implements raftio.ITransport.
func (t *Transport) Name() string { return "witan-peer" }

// Start implements raftio.ITransport. The listener is not the transport's.
func (t *Transport) Start() error { return nil }

// Close ends every raft connection and waits until none is served any more.
func (t *Transport) Close() error {
	t.stop()
	t.mu.Lock()
	t.closed = true
	for in := range t.open {
		in.conn.Close()
	}
	t.mu.Unlock()
	t.wg.Wait()
	return nil
}

// GetConnection implements raftio.ITransport. The connection is made when the
// first message is sent: an error here would make Dragonboat stay away from
// the target for up to a minute, long after it has come back.
func (t *Transport) GetConnection(_ context.Context, target string) (raftio.IConnection, error) {
	id, err := parseTarget(target)
	if err != nil {
		return nil, fmt.Errorf("peer: target %q: %w", target, err)
	}
	return &messageConn{t: t, to: id}, nil
}

// GetSnapshotConnection implements raftio.ITransport.
func (t *Transport) GetSnapshotConnection(ctx context.Context, target string) (raftio.ISnapshotConnection, error) {
	id, err := parseTarget(target)
	if err != nil {
		return nil, fmt.Errorf("peer: target %q: %w", target, err)
	}
	conn, err := t.dial(ctx, id, false) // unread pulses would make its end an RST, which overtakes chunks
	if err != nil {
		return nil, err
	}
	return &snapshotConn{conn: conn.Conn}, nil
}

// Alive reports whether raft traffic from the member arrived lately, and since
// when without a break. Only members that exchange raft messages with this one
// are heard of: the leader of a group hears all its replicas.
func (t *Transport) Alive(member uint64) (since time.Time, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c, ok := t.heard[member]
	return c.since, ok && time.Since(c.last) < t.cfg.Silence
}

func (t *Transport) hear(member uint64) {
	now := time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.heard[member]
	if now.Sub(c.last) >= t.cfg.Silence {
		c.since = now
	}
	c.last = now
	t.heard[member] = c
}

var errNoAddress = errors.New("peer: the member has no known address")

// Stand makes this member's replica of a group stand for election now, as if
// its leader had asked it to (Raft §3.10).
func (t *Transport) Stand(shard uint64) {
	t.mu.Lock()
	messages := t.messages
	t.mu.Unlock()
	if messages != nil {
		messages(pb.MessageBatch{
			DeploymentId: t.cfg.Cluster, SourceAddress: Target(t.cfg.Self), BinVer: raftio.TransportBinVersion,
			Requests: []pb.Message{{Type: pb.TimeoutNow, ShardID: shard, To: t.cfg.Self, From: t.cfg.Self}},
		})
	}
}

// tellEvery is how often a line is logged of what a member sends that is refused.
const tellEvery = time.Minute

// MayTell reports whether something may be logged of a member now that may come again and again.
func (t *Transport) MayTell(member uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.told[member]) < tellEvery {
		return false
	}
	t.told[member] = time.Now()
	return true
}
