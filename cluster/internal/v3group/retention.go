package v3group

import (
	"cmp"
	"context"
	"errors"
	"math"
	"strconv"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/util/beat"
	"github.com/witan-kv/witan/store"
)

// The history is equal on all members, because a transaction can read it. So it is shortened only by
// commands in the log: for its age, for the quota, and for the disks that a quorum needs.

// The reasons for a compaction. All but the first make room, and are logged.
const (
	forAge     = "age"
	forQuota   = "quota"
	forHistory = "history-limit"
	forDisk    = "disk"
)

// Retention says how much history the v3 key space keeps. A revision is compacted when it is older
// than Age and also followed by more than Revisions others. The zero value means an hour and 100,000.
type Retention struct {
	Age       time.Duration
	Revisions int64
	All       bool // only clients compact
}

var defaultRetention = Retention{Age: time.Hour, Revisions: 100_000}

const (
	quotaInterval   = 500 * time.Millisecond // between two checks of the quota and of the history's size
	longestInterval = time.Minute            // between two compactions for age; otherwise a tenth of the age
	// revisionsAge is the age if only revisions are counted. etcd compacts at this interval, and a paged
	// read needs the time.
	revisionsAge = 5 * time.Minute

	// diskShare is how many times the history fits on the disk. A member that gets a snapshot needs room
	// for its old store, the received file and the new store, beside its raft log and its reserve.
	diskShare = 16

	cutTimeout = time.Second // for the proposal of a compaction that a full disk asks for; there may be no quorum
)

// withDefaults returns a retention that has an age, unless it keeps all.
func (r Retention) withDefaults() Retention {
	if r == (Retention{}) {
		return defaultRetention
	}
	r.Age = cmp.Or(r.Age, revisionsAge)
	return r
}

func (r Retention) interval() time.Duration {
	return min(max(r.Age/10, quotaInterval), longestInterval)
}

// timeline has the revisions that this process has seen, oldest first. Its times are monotonic, so no
// member's wall clock makes a revision old. After a start all revisions count as new.
type timeline []sighting

type sighting struct {
	at       time.Time
	revision int64
}

// advance records the present revision, and returns the newest that was seen at least age ago, or 0.
func (t *timeline) advance(now time.Time, revision int64, age time.Duration) int64 {
	if len(*t) == 0 || (*t)[len(*t)-1].revision != revision {
		*t = append(*t, sighting{now, revision})
	}
	for len(*t) > 1 && now.Sub((*t)[1].at) >= age {
		*t = (*t)[1:]
	}
	if oldest := (*t)[0]; now.Sub(oldest.at) >= age {
		return oldest.revision
	}
	return 0
}

// Run keeps the history within its retention, the quota and its share of the disk while this member leads, and logs when the
// store reaches the quota. It returns when ctx ends.
func (s *Group) Run(ctx context.Context) {
	retention := s.cfg.Retention.withDefaults()
	var seen timeline
	var expire, quota <-chan time.Time
	if !retention.All {
		expire = time.Tick(retention.interval())
	}
	if s.cfg.QuotaBytes > 0 || !retention.All {
		quota = beat.Next(quotaInterval)
	}
	for over := false; ; {
		var err error
		select {
		case <-ctx.Done():
			return
		case <-expire:
			err = s.expireHistory(ctx, retention, &seen)
		case <-quota:
			over = s.cfg.QuotaBytes > 0 && s.logQuota(over)
			err = s.cutForRoom(ctx)
			quota = beat.Next(quotaInterval)
		}
		if err != nil {
			s.log.Debug().Err(err).Msg("the history is not compacted yet")
		}
	}
}

// expireHistory compacts the revisions that the retention does not keep.
func (s *Group) expireHistory(ctx context.Context, r Retention, seen *timeline) error {
	stats := s.Store.Stats()
	target := min(stats.Revision-r.Revisions, seen.advance(time.Now(), stats.Revision, r.Age))
	if !s.Group.IsLeader() || target <= max(stats.Compacted, 1) {
		return nil
	}
	return s.compact(ctx, target, forAge)
}

// compact is content if another member or a client has been faster.
func (s *Group) compact(ctx context.Context, revision int64, reason string) (err error) {
	var op any = &pb.CompactionRequest{Revision: revision}
	trims := s.cfg.ClusterVersion() >= formats.ClusterContinuity
	if trims {
		op, err = s.Store.PlanTrim(revision, reason, ctx.Done())
	}
	if reason == forDisk {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, cutTimeout)
		defer cancel()
	}
	if err == nil {
		_, err = s.do(ctx, op)
	}
	if err == nil && !trims { // the command has no reason, so the other members cannot log it
		s.logCut(revision, reason, s.Group.Self)
	}
	if errors.Is(err, rpctypes.ErrGRPCCompacted) {
		return nil
	}
	return err
}

// logCut logs a compaction that a member has asked for, if it was to make room.
func (s *Group) logCut(revision int64, reason string, member uint64) {
	if reason != forAge {
		s.log.Warn().Str("reason", reason).Str("askedBy", strconv.FormatUint(member, 16)).Int64("oldestRevision", revision).
			Msg("space is short: old revisions of the v3 keys were compacted early")
	}
}

// cutForRoom shortens the history to what the quota leaves for it, and towards its share of the disk while the stores are too large.
// It spares the newest revision, so that the compaction which etcd's users make after NOSPACE still succeeds.
func (s *Group) cutForRoom(ctx context.Context) error {
	if s.cfg.Retention.All || !s.Group.IsLeader() {
		return nil
	}
	keep, reason := s.quorumRoom(ctx, s.HistoryLimit()), forHistory
	stats := s.Store.Stats()
	if left := max(s.cfg.QuotaBytes-stats.LiveBytes, 0); s.cfg.QuotaBytes > 0 && left < keep {
		keep, reason = left, forQuota
	}
	return s.cutHistory(ctx, keep, stats.Revision-1, reason)
}

// HistoryLimit returns the bytes of history that leave room for a snapshot on a disk like this member's. It is
// unbounded while the history is within its share.
func (s *Group) HistoryLimit() int64 {
	limit, history := s.cfg.DiskBytes/diskShare, s.Store.Stats().HistoryBytes
	if history <= limit { // ExcessBytes is costly
		return math.MaxInt64
	}
	return max(limit, history-s.cfg.ExcessBytes())
}

// quorumRoom returns the bytes of history to keep if this member has room for own.
func (s *Group) quorumRoom(ctx context.Context, own int64) int64 {
	history := s.Store.Stats().HistoryBytes
	if history <= own {
		return math.MaxInt64
	}
	keep := s.cfg.QuorumRoom(ctx, own)
	if history <= keep && s.cfg.Disk.Low() {
		s.adviceLog.Warn().Int64("bytes", history).Msg("the history of the v3 keys is kept because a majority has room for it; this member needs more disk space")
	}
	return keep
}

// cutHistory compacts the older half of the history, until at most keep bytes are left or it begins at
// the revision limit.
func (s *Group) cutHistory(ctx context.Context, keep, limit int64, reason string) error {
	for {
		stats := s.Store.Stats()
		oldest := max(stats.Compacted, 1)
		if stats.HistoryBytes <= keep || oldest >= limit {
			return nil
		}
		if err := s.compact(ctx, oldest+(limit-oldest+1)/2, reason); err != nil {
			return err
		}
	}
}

// logQuota logs if the store has crossed its quota, and returns whether it is above it.
func (s *Group) logQuota(wasOver bool) (over bool) {
	size := s.quotaSize()
	if over = size >= s.cfg.QuotaBytes; over != wasOver {
		s.log.Warn().Bool("alarm", over).Int64("size", size).Int64("quota", s.cfg.QuotaBytes).
			Msg("the v3 keys crossed the quota above which puts are refused")
	}
	return over
}

// groupStore is the store as raftgroup uses it.
type groupStore struct{ *Machine }

// Reclaim first compacts the history, which the store cannot drop by itself. The whole cluster loses it,
// so a quorum must need that, and a retention that keeps all forbids it.
func (g groupStore) Reclaim(o store.ReclaimOptions) (dropped int, err error) {
	var cutErr error
	if !g.Config.Retention.All {
		ctx := context.Background()
		cutErr = g.Group.cutHistory(ctx, g.Group.quorumRoom(ctx, o.HistoryBytes), g.Revision(), forDisk)
	}
	_, err = g.Machine.Reclaim(o)
	return 0, errors.Join(cutErr, err)
}
