// Package startup runs the start of a member, and returns its finished parts.
//
// [Run] claims the data directory, creates the parts, opens the peer port and the groups, and catches up
// with the cluster. [Parts.Close] undoes that, as far as the start has come.
package startup

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/authlease"
	"github.com/witan-kv/witan/cluster/internal/bootstrap"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupset"
	"github.com/witan-kv/witan/cluster/internal/hashcheck"
	"github.com/witan-kv/witan/cluster/internal/healthlog"
	"github.com/witan-kv/witan/cluster/internal/leadership"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/peerhandler"
	"github.com/witan-kv/witan/cluster/internal/upgrade"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/hostcheck"
	"github.com/witan-kv/witan/internal/util/wakeup"
)

// JoinMode selects how a member without data finds its cluster. "" is JoinNew.
type JoinMode string

// The join modes.
const (
	JoinNew      JoinMode = "new"      // bootstrap the cluster of InitialCluster with the others
	JoinExisting JoinMode = "existing" // join InitialCluster's running members, which must know this one (docs/internals/v2-contract.md §5.3)
	JoinAuto     JoinMode = "auto"     // join if the others know a cluster, or bootstrap one when all of them are empty
	JoinOnly     JoinMode = "only"     // join by way of any URL of InitialCluster, or of a member that calls; never bootstrap
)

// Config holds the valid settings of a member, sorted by the part that reads them. cluster.Config explains them.
type Config struct {
	bootstrap.Config
	Offline  offline.Config
	GroupSet groupset.Config

	Join            JoinMode
	ForceNewCluster bool
	StrictReconfig  bool
	RequireAuth     bool
	ErrIfNoAuth     error
	PeerHosts       hostcheck.Rules
	MaxLearners     *int
	OfferedVersion  int // the newest cluster version that this member agrees to
	RequestTimeout  time.Duration
	ListenPeerURLs  []string
	ClientURLs      []string
	HashCheck       hashcheck.Config

	// Opened, if not nil, gets the parts when they run and have yet to catch up.
	Opened func(*Parts)
	// PeerVersions returns the body of /version on the peer port.
	PeerVersions func(caughtUp bool, table *membership.State) any
	Logger       zerolog.Logger // without a component
}

// Parts are the running parts of a member. Callers must not change the fields.
type Parts struct {
	Started  time.Time
	Restarts datadir.Restarts
	Life     *lifecycle.State
	Groups   *groupset.Set
	Members  *membership.Manager
	Auth     *authlease.Lease
	Upgrader *upgrade.Upgrader
	Mover    *leadership.Mover
	Monitor  *healthlog.Monitor
	Peers    *peerhandler.Handler

	dir    datadir.Claimed
	server *peer.Server
	stop   context.CancelFunc // ends the background goroutines
	wg     sync.WaitGroup     // counts those that Groups does not
}

// starter is one attempt to start a member.
type starter struct {
	*Parts
	cfg          *Config
	id           *datadir.Identity // that of dir
	processNonce uint64            // random; tells this process from others with the same boot count
	rejections   *bootstrap.RejectionHandler
	dispute      dispute

	noRoom          chan struct{} // see makeRoom
	replaceOutdated bool          // the last attempt ended with errNoSnapshotRoom
}

// Run starts a member, and returns when it can serve clients. Only ctx limits that wait. The caller must
// close the parts.
func Run(ctx context.Context, cfg *Config) (*Parts, error) {
	replaceOutdated := false
	for {
		parts, err := attempt(ctx, cfg, replaceOutdated)
		if replaceOutdated = err == errNoSnapshotRoom; replaceOutdated { //nolint:errorlint // not if Close has failed too
			continue
		}
		again, discardErr := discardRejectedInitialMember(cfg, err)
		if !again || discardErr != nil {
			return parts, errors.Join(err, discardErr)
		}
	}
}

// attempt returns the running parts, or closes what it has opened.
func attempt(ctx context.Context, cfg *Config, replaceOutdated bool) (*Parts, error) {
	s := &starter{
		Parts: &Parts{Started: time.Now(), Life: lifecycle.New(), dir: datadir.Claimed{Path: cfg.DataDir}, stop: func() {}},
		cfg:   cfg, processNonce: rand.Uint64(),
		noRoom: make(chan struct{}), replaceOutdated: replaceOutdated, dispute: dispute{news: wakeup.New(), strangers: make(chan stranger, 1)},
	}
	err := s.start(ctx)
	if err == nil {
		return s.Parts, nil
	}
	if closeErr := s.Close(); closeErr != nil && !errors.Is(closeErr, err) { // Close repeats a disk error
		err = errors.Join(err, closeErr)
	}
	return nil, err
}

// start takes the member through the phases of its start.
func (s *starter) start(ctx context.Context) error {
	if err := s.claimDataDir(ctx); err != nil {
		return err
	}
	first := !s.id.Published
	s.createParts()
	if err := s.openPeerPort(); err != nil {
		return err
	}
	s.cfg.Waiting("it opens its stores")
	if err := s.Groups.OpenStores(ctx); err != nil {
		return err
	}
	s.Life.Enter(lifecycle.OpeningLog)
	if err := s.Life.UnlessHalted(s.startRaft); err != nil {
		return err
	}
	if err := s.Life.UnlessHalted(func() error { return s.Groups.ReclaimAtStart(ctx) }); err != nil {
		return err
	}
	s.Life.Enter(lifecycle.CatchingUp)
	s.startBackground()
	if s.cfg.Opened != nil {
		s.cfg.Opened(s.Parts)
	}
	if err := s.Life.UnlessHalted(func() error { return s.catchUp(ctx) }); err != nil {
		return err
	}
	if err := s.dir.Rejection(); err != nil { // it came as the member caught up
		return err
	}
	s.Life.Enter(lifecycle.Serving)
	s.cfg.Waiting("its cluster adds the key space of the v3 API")
	s.Groups.AwaitV3Leader(ctx)
	return s.Life.UnlessHalted(func() error { return s.awaitVote(ctx, first) })
}

// startRaft opens the raft log and starts a replica of every group.
func (s *starter) startRaft() error {
	s.cfg.Waiting("it reads its raft log")
	if err := s.Groups.OpenLog(); err != nil {
		return err
	}
	if err := s.recallBootstrapID(); err != nil {
		return err
	}
	return s.Groups.StartReplicas()
}
