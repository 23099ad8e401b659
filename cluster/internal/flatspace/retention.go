package flatspace

import (
	"context"
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/store"
)

// The history is equal on all members, because a transaction can read it. So it is shortened only by
// Compact commands in the log: for its age, for the quota, and for a member's disk.

// Retention is cluster.Retention.
type Retention struct {
	Age       time.Duration
	Revisions int64
	All       bool
}

var defaultRetention = Retention{Age: time.Hour, Revisions: 100_000}

const (
	quotaInterval = 500 * time.Millisecond // between two checks of the quota
	// revisionsInterval is the time between two compactions if only revisions are counted. Otherwise it
	// is a tenth of the age, and at most longestInterval.
	revisionsInterval = 5 * time.Second
	longestInterval   = time.Minute

	cutTimeout     = time.Second      // for a compaction that a full disk asks for; there may be no quorum
	reportInterval = 10 * time.Second // between two lines in the log
)

func (r Retention) interval() time.Duration {
	if r.Age == 0 {
		return revisionsInterval
	}
	return min(max(r.Age/10, quotaInterval), longestInterval)
}

// Run keeps the history within its retention and the quota while this member leads, and logs when the
// store reaches the quota. It returns when ctx ends.
func (s *Space) Run(ctx context.Context) {
	retention := s.cfg.Retention
	if retention == (Retention{}) {
		retention = defaultRetention
	}
	var expire, quota <-chan time.Time
	if !retention.All {
		expire = time.Tick(retention.interval())
	}
	if s.cfg.QuotaBytes > 0 {
		quota = time.Tick(quotaInterval)
	}
	for over := false; ; {
		var err error
		select {
		case <-ctx.Done():
			return
		case now := <-expire:
			err = s.expireHistory(ctx, retention, now)
		case <-quota:
			over = s.logQuota(over)
			err = s.cutForQuota(ctx)
		}
		if err != nil {
			s.log.Debug().Err(err).Msg("the history is not compacted yet")
		}
	}
}

// expireHistory compacts the revisions that the retention does not keep.
func (s *Space) expireHistory(ctx context.Context, r Retention, now time.Time) error {
	stats := s.Store.Stats()
	oldest := max(stats.Compacted, 1)
	target := stats.Revision - r.Revisions
	if !s.Group.IsLeader() || target <= oldest {
		return nil
	}
	if r.Age > 0 {
		aged, err := s.Store.RevisionAt(now.Add(-r.Age))
		if err != nil {
			return err
		}
		target = min(target, aged)
	}
	if target <= oldest {
		return nil
	}
	return s.compact(ctx, target)
}

// compact is content if another member or a client has been faster.
func (s *Space) compact(ctx context.Context, revision int64) error {
	_, err := s.do(ctx, &pb.CompactionRequest{Revision: revision})
	if errors.Is(err, rpctypes.ErrGRPCCompacted) {
		return nil
	}
	return err
}

// cutForQuota shortens the history to what the quota leaves for it. It spares the newest revision, so
// that the compaction which etcd's users make after NOSPACE still succeeds.
func (s *Space) cutForQuota(ctx context.Context) error {
	if s.cfg.Retention.All || !s.Group.IsLeader() {
		return nil
	}
	stats := s.Store.Stats()
	return s.cutHistory(ctx, max(s.cfg.QuotaBytes-stats.LiveBytes, 0), stats.Revision-1, "quota")
}

// cutHistory compacts the older half of the history, until at most keep bytes are left or it begins at
// the revision limit.
func (s *Space) cutHistory(ctx context.Context, keep, limit int64, reason string) error {
	for {
		stats := s.Store.Stats()
		oldest := max(stats.Compacted, 1)
		if stats.HistoryBytes <= keep || oldest >= limit {
			return nil
		}
		if err := s.compact(ctx, oldest+(limit-oldest+1)/2); err != nil {
			return err
		}
		s.cutLog.Warn().Str("reason", reason).Int64("oldestRevision", s.Store.Compacted()).
			Msg("space is short: old revisions of the v3 keys were compacted early")
	}
}

// logQuota logs if the store has crossed its quota, and returns whether it is above it.
func (s *Space) logQuota(wasOver bool) (over bool) {
	size := s.quotaSize()
	if over = size >= s.cfg.QuotaBytes; over != wasOver {
		s.log.Warn().Bool("alarm", over).Int64("size", size).Int64("quota", s.cfg.QuotaBytes).
			Msg("the v3 keys crossed the quota above which puts are refused")
	}
	return over
}

// groupStore is the store as raftgroup uses it.
type groupStore struct{ *Machine }

// Reclaim first compacts the history, which the store cannot drop by itself. The whole cluster loses it.
func (g groupStore) Reclaim(o store.ReclaimOptions) (dropped int, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), cutTimeout)
	defer cancel()
	cutErr := g.Space.cutHistory(ctx, o.HistoryBytes, g.Revision(), "disk")
	_, err = g.Machine.Reclaim(o)
	return 0, errors.Join(cutErr, err)
}
