// Package upgrade raises the cluster's version when all members support a newer one.
//
// No binary may meet a log entry that it does not know, and an operator may start an older binary at
// any moment. So the version rises in three steps, which every member takes by itself:
//
//  1. It asks the others which version they offer.
//  2. If all offer a newer one, it promises that version: it marks its data directory so that older
//     binaries reject it.
//  3. If all have promised, it proposes the version to the meta group.
//
// The last member to promise sees all promises, so nobody has to coordinate the steps.
package upgrade

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/util/settinglog"
)

// retryPause is the time between two rounds while the version waits. It matters only after a failure:
// each start of a member changes the table, and so begins a round at once.
const retryPause = 2 * time.Second

// Config is the argument of New. All fields are required.
type Config struct {
	Members   *membership.Manager
	Offered   int // the newest cluster version that the operator allows; at most formats.Cluster
	Directory int // the version that the data directory requires at the start
	// Founding says that the member founds its cluster in this start, so there is no earlier release to go back to.
	Founding bool
	// Require makes the data directory require a version, durably.
	Require func(version int) error
	Log     zerolog.Logger
}

// Upgrader is one member's part in raising the version. It is safe for concurrent use.
type Upgrader struct {
	cfg    Config
	waited bool // the log has said that the version waits for a member; only Run uses it

	mu        sync.Mutex // no other lock is taken under it
	directory int        // the version that the data directory requires
	promised  int        // never falls, and is 0 until Run has begun
	waits     []Wait     // as of the last round
}

// New returns an Upgrader that has promised nothing.
func New(c Config) *Upgrader { return &Upgrader{cfg: c, directory: c.Directory} }

// Release returns what this member says about itself to the others.
func (u *Upgrader) Release() peer.Release {
	u.mu.Lock()
	defer u.mu.Unlock()
	return peer.Release{Supported: formats.Cluster, Offered: u.cfg.Offered, Promised: u.promised}
}

// Status is one member's view of the cluster's version.
type Status struct {
	Cluster   int    // the version of the cluster
	Supported int    // the newest cluster version that this build knows
	Offered   int    // the newest one that this member lets the cluster rise to
	Directory int    // the version that a binary must support to open this member's data
	WaitsFor  []Wait // the members that keep the cluster below Supported, by ascending id
}

// Status returns the result of the last round. It asks nobody.
func (u *Upgrader) Status() Status {
	s := Status{Cluster: u.cfg.Members.State.ClusterVersion(), Supported: formats.Cluster, Offered: u.cfg.Offered}
	u.mu.Lock()
	defer u.mu.Unlock()
	if s.Directory = u.directory; s.Cluster < s.Supported {
		s.WaitsFor = u.waits
	}
	return s
}

// Run takes the steps whenever the table changes, until ctx ends. The member must have published this
// start, which voids the promises of earlier ones.
func (u *Upgrader) Run(ctx context.Context) {
	state := u.cfg.Members.State
	version := state.ClusterVersion()
	if u.cfg.Offered < version {
		settinglog.Of(u.cfg.Log).Warn().Int("asked", u.cfg.Offered).Int("version", version).Msg("--max-cluster-version is ignored: the cluster's version never falls")
	}
	for ctx.Err() == nil {
		changed := state.Changed()
		table := state.Table()
		if v := table.ClusterVersion(); v > version {
			version = v
			if !u.cfg.Founding || u.waited { // every new cluster rises at once, which is no news
				u.cfg.Log.Info().Int("version", version).Msg("the cluster's version has risen")
			}
		}
		err := u.round(ctx, &table)
		if err != nil {
			u.cfg.Log.Debug().Err(err).Msg("the cluster's version was not raised")
		}
		var retry <-chan time.Time
		if err != nil || version < formats.Cluster {
			retry = time.After(retryPause)
		}
		select {
		case <-changed:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

// round takes the steps that are possible now.
func (u *Upgrader) round(ctx context.Context, table *membership.Table) error {
	version := table.ClusterVersion()
	if err := u.promise(version); err != nil || version >= formats.Cluster {
		return err
	}
	responses := u.ask(ctx, table)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	target := responses.offered()
	u.recordWaits(version, responses.waits(formats.Cluster))
	if target <= version {
		return nil
	}
	if u.Release().Promised < target {
		if err := u.promise(target); err != nil {
			return err
		}
		responses = u.ask(ctx, table) // of two members that promise at once, one must see the other's promise
	}
	if promises, all := responses.promises(target); all {
		return u.cfg.Members.Raise(ctx, target, promises)
	}
	return nil
}

// promise makes the data directory require a version, unless this process has promised as much. The
// first call may lower what the directory requires: an earlier start has then promised a version to
// which the cluster did not rise.
func (u *Upgrader) promise(version int) error {
	u.mu.Lock()
	promised, directory := u.promised, u.directory
	u.mu.Unlock()
	if version <= promised {
		return nil
	}
	log := u.cfg.Log.With().Int("version", version).Logger()
	if version != directory {
		if err := u.cfg.Require(version); err != nil {
			if u.cfg.Members.Transport.AllowLog(u.cfg.Members.Identity.MemberID) {
				log.Warn().Err(err).Msg("the cluster's version cannot be recorded in the data directory")
			}
			return fmt.Errorf("cluster: record version %d: %w", version, err)
		}
	}
	switch {
	case version > directory && u.cfg.Founding:
		log.Debug().Msg("all members support a newer cluster version; from now on earlier releases refuse this data directory")
	case version > directory:
		log.Warn().Str("help", "to go back, restore a backup with that release; to keep the way open in other clusters, set "+HoldSetting(directory)+" before their upgrade").
			Msgf("the way back to releases before %s is closed: all members support a newer cluster version, so from now on earlier releases refuse this data directory",
				formats.OldestRelease(version))
	case version < directory:
		log.Info().Str("release", formats.OldestRelease(version)).Msg("the cluster's version did not rise; the earlier release accepts this data directory again")
	}
	u.cfg.Members.Promise(version)
	u.mu.Lock()
	defer u.mu.Unlock()
	u.promised, u.directory = version, version
	return nil
}

// HoldSetting returns the setting that keeps a cluster at a version. It is the variable, because 0.2.0
// refuses the flag.
func HoldSetting(version int) string { return fmt.Sprint("WITAN_MAX_CLUSTER_VERSION=", version) }

// recordWaits keeps the result of a round for Status, and logs it if it is new. Members that are down
// or starting make no line, because package healthlog reports them.
func (u *Upgrader) recordWaits(version int, waits []Wait) {
	u.mu.Lock()
	before := u.waits
	u.waits = waits
	u.mu.Unlock()
	for _, w := range waits {
		if (w.Reason == OlderBinary || w.Reason == Held) && !slices.Contains(before, w) {
			u.waited = true
			u.cfg.Log.Info().Int("version", version).Str("member", peer.Target(w.ID)).Str("name", w.Name).Str("reason", string(w.Reason)).
				Msg("the cluster's version waits for a member")
		}
	}
}
