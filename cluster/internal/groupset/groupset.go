// Package groupset opens, starts, adds and closes the raft groups of one member: the meta group, the key
// groups of the v2 API, and the v3 group, which a running cluster gains.
//
// The steps of the start are [Set.OpenStores], [Set.OpenLog], [Set.StartReplicas], [Set.ReclaimAtStart] and [Set.Start]. Those of
// the stop are [Set.EndWatches], [Set.CloseLog], [Set.Wait] and [Set.CloseStores]. Package
// startup takes them, in these orders.
package groupset

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/authlease"
	"github.com/witan-kv/witan/cluster/internal/catchup"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/metrics"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/internal/upgrade"
	"github.com/witan-kv/witan/cluster/internal/v2groups"
	"github.com/witan-kv/witan/cluster/internal/v3group"
	"github.com/witan-kv/witan/internal/util/wakeup"
)

// Config holds the settings of a member's groups. cluster.Config explains them.
type Config struct {
	EventHistory    int
	KeepVersions    time.Duration
	MemoryLimit     int64
	MaxRequestBytes int
	SnapshotCount   uint64
	Timing          raftlog.Timing
	Now             func() time.Time
	SyncDelay       func()
	Logger          zerolog.Logger // without a component

	// V3Config needs only Retention, QuotaBytes, MaxTxnOps and WallClock. The Set fills in the rest.
	V3Config v3group.Config
}

// Deps are the other parts of the member that its groups use. All are required.
type Deps struct {
	Dir      *datadir.Claimed
	Life     *lifecycle.State
	Meta     *replica.Replica // its replica has not started
	Members  *membership.Manager
	Auth     *authlease.Lease
	Upgrader *upgrade.Upgrader
	Latency  metrics.Latencies
	Log      zerolog.Logger
	Waiting  func(what string) // see cluster.Config

	RebuildFrom     []string // peer URLs at which to ask for a copy of a damaged store; may be empty
	ReplaceOutdated bool     // see groupstore.Config
}

// Set is the groups of one member. Its methods are safe for concurrent use, except the steps of the start
// and the stop. Callers must not change its fields.
type Set struct {
	Config
	Deps
	Keys *v2groups.Keyspace // empty before OpenStores
	Disk *datadir.DiskSpace // nil before OpenStores
	Host *raftlog.Host      // nil before OpenLog

	Transfers catchup.Transfers
	Refusals  Refusals

	v3        atomic.Pointer[v3group.Group] // nil until its replica runs
	diskSize  uint64                        // at the start
	raftUsage datadir.Usage
	replay    replay
	cutOff    atomic.Pointer[chan struct{}] // see CutOff
	wg        sync.WaitGroup                // counts the background goroutines

	mu sync.RWMutex // only the lock of a replica is taken under it
	// groups has the key groups by number, then the v3 group. It only grows. A group enters it before its
	// replica starts, because raft then asks for it.
	groups  []*Group
	changed chan struct{} // closed and replaced when a replica has started
}

// New returns a Set that has opened nothing. The steps of the stop work on it at any stage of the start.
func New(c Config, d Deps) *Set {
	s := &Set{Config: c, Deps: d, Keys: new(v2groups.Keyspace), changed: make(chan struct{})}
	s.Refusals.sent = wakeup.New()
	s.Transfers.Log, s.Transfers.Waiting, s.Transfers.Incoming = d.Log, d.Waiting, wakeup.New()
	s.cutOff.Store(new(make(chan struct{})))
	return s
}
