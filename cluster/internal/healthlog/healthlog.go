// Package healthlog tells operators, in the log, when leaders change, when the quorum is lost,
// when other members are unreachable, and when the flags contradict the stored members.
//
// It reports states that last, not single attempts, so that a restart or a crash makes one or two
// lines, however many groups there are.
package healthlog

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
)

// A state is reported when it has lasted for the grace period. That is several election timeouts,
// because an election may fail once.
const (
	graceElections = 3
	minGrace       = time.Second
)

// Monitor observes the cluster from one member. All exported fields are required.
type Monitor struct {
	Meta            *replica.Replica
	Replicas        func() []*replica.Replica // of all groups, the meta group first
	Transport       *peer.Transport
	Life            *lifecycle.State
	Started         time.Time // when the member began to start
	ElectionTimeout time.Duration
	Waiting         func(what string) // receives the reason why a starting member has no leader
	Log             zerolog.Logger
	Members         *membership.State
	Directory       *membership.Directory
	Flags           Flags
	Restored        bool // the member holds a backup from which no cluster has run yet
	// FindsOtherCluster reports whether the others in --initial-cluster have a cluster without this member.
	FindsOtherCluster func(context.Context) bool

	leftover atomic.Int32 // see Leftover
}

// Run logs until ctx ends.
func (m *Monitor) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { m.watchLeaders(ctx) })
	wg.Go(func() { m.watchPeers(ctx) })
	wg.Go(func() { m.watchFlags(ctx) })
	wg.Go(func() { m.watchLeftover(ctx) })
	wg.Wait()
}

func (m *Monitor) grace() time.Duration { return max(minGrace, graceElections*m.ElectionTimeout) }

func (m *Monitor) starting() bool { return !m.Life.Reached(lifecycle.Serving) }
