package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/internal/util/agefile"
)

// retryInterval is the longest wait after a failed backup.
const retryInterval = time.Minute

var errListing = errors.New("list the backups")

// Target stores backups by name. Dir and s3.Location implement it.
type Target = archive.Target

// Config holds the settings of a Scheduler.
type Config struct {
	Target     Target
	Member     string             // the member's name, with which the names of its backups begin
	Interval   time.Duration      // between two backups; must be positive
	Keep       int                // older backups beyond this number are deleted
	Recipients agefile.Recipients // to which backups are encrypted; none for plain backups
	Metrics    prometheus.Registerer
	Logger     zerolog.Logger

	Verify func(context.Context, io.Reader) error // fails for a damaged backup
}

// Scheduler makes the periodic backups of one member.
type Scheduler struct {
	target     Target
	prefix     string // of the names of this member's backups
	origin     origin.Origin
	interval   time.Duration
	keep       int
	recipients agefile.Recipients
	verify     func(context.Context, io.Reader) error
	node       *cluster.Node
	log        zerolog.Logger
	metrics    backupMetrics
	lastGood   verified // only Run uses it
	newest     watched  // likewise
}

// NewScheduler returns a Scheduler for node and registers its metrics. Run starts it.
func NewScheduler(node *cluster.Node, c Config) *Scheduler {
	s := &Scheduler{
		target: c.Target, interval: c.Interval, keep: c.Keep, recipients: c.Recipients, node: node, log: c.Logger,
		// A member's name may contain characters that a file name may not.
		prefix: url.PathEscape(c.Member) + "-" + strconv.FormatUint(node.ClusterID(), 16) + "-",
		origin: node.Status().Origin, verify: c.Verify,
	}
	s.metrics.register(c.Metrics, c.Interval)
	return s
}

// Run makes a backup whenever the newest one is older than the interval, until ctx ends. Backups of
// earlier runs count, so frequent restarts do not prevent backups. Failures are logged and retried.
// Retention does not wait for a new backup, for which the target may have no room.
func (s *Scheduler) Run(ctx context.Context) {
	var wait time.Duration
	var present stored                                     // the cluster as it was last seen; zero before that
	if source, err := s.node.OpenBackup(ctx); err == nil { // else the backup reports the error
		present = stored{index: source.Info().Index, revision: source.Info().Revision, created: source.Info().Time}
		source.Close()
		wait = s.due(ctx, present, time.Now())
	}
	for next, saved := time.After(wait), false; ctx.Err() == nil; {
		var pruneAgain <-chan time.Time
		if !present.created.IsZero() && !s.tryPrune(ctx, present, saved) {
			pruneAgain = time.After(retryInterval)
		}
		if !s.await(ctx, next, pruneAgain) {
			continue
		}
		made, err := s.save(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			s.metrics.failures.Add(1)
			wait = min(s.interval, retryInterval)
			s.log.Error().Err(err).Stringer("retry", wait).Msg("a scheduled backup has failed")
		default:
			s.metrics.setNewest(time.Now())
			wait = s.interval
			s.log.Info().Str("file", s.target.Path(made.name)).Msg("a scheduled backup was made")
		}
		present, next, saved = cmp.Or(made, present), time.After(wait), err == nil
	}
}

// await watches the newest backup until one of the times has come or ctx ends, and reports whether it is next.
func (s *Scheduler) await(ctx context.Context, next, other <-chan time.Time) bool {
	for {
		select {
		case <-next:
			return true
		case <-other:
			return false
		case <-ctx.Done():
			return false
		case <-time.After(s.lookInterval()):
			s.lookAtNewest(ctx)
		}
	}
}

// tryPrune records the outcome of prune. It logs only the first failure of a run.
func (s *Scheduler) tryPrune(ctx context.Context, present stored, saved bool) (ok bool) {
	err := s.prune(ctx, present)
	if !saved && errors.Is(err, errListing) {
		return false // the target may be down, which the backup reports
	}
	if failedBefore := s.metrics.retentionFails.Swap(err != nil); err != nil && !failedBefore && ctx.Err() == nil {
		s.log.Error().Err(err).Msg("old backups could not be removed")
	}
	return err == nil
}

// due returns how long to wait before the first backup. A backup that is dated in the future does
// not count, since its age is unknown.
func (s *Scheduler) due(ctx context.Context, present stored, now time.Time) time.Duration {
	all, err := s.list(ctx)
	if err != nil {
		return 0 // the backup reports what is wrong with the target
	}
	own := ownBackups(all, s.origin, present, s.keep)
	if others := len(all) - len(own); others > 0 {
		s.log.Warn().Int("count", others).Str("files", s.target.Path(s.prefix)).Str("founding", s.origin.Founding).
			Msg("backups of another founding of this cluster are kept")
	}
	own, lost := splitLost(own, present)
	s.keepLost(ctx, lost, present)
	for _, b := range own {
		if b.created.After(now) {
			s.log.Warn().Str("file", s.target.Path(b.name)).Msg("a backup is dated in the future")
		}
	}
	newest, found := newestBefore(own, now)
	if !found {
		return 0
	}
	age := now.Sub(newest.created)
	s.newest = watched{name: newest.name}
	s.metrics.setNewest(now.Add(-age))
	return max(s.interval-age, 0)
}

// list returns the complete backups with this member's name and cluster id.
func (s *Scheduler) list(ctx context.Context) ([]stored, error) {
	names, err := s.target.List(ctx, s.prefix)
	return parseNames(s.prefix, names), err
}

// prune removes old backups. See surplus for present.
func (s *Scheduler) prune(ctx context.Context, present stored) error {
	all, err := s.list(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", errListing, err)
	}
	own := ownBackups(all, s.origin, present, s.keep)
	remove, lost := surplus(own, present, s.keep)
	if len(remove) > 0 && !slices.ContainsFunc(own, func(b stored) bool { return b.name == present.name }) {
		rotating, _ := splitLost(own, present)
		remove = s.spareLastGood(ctx, rotating, remove)
	}
	s.keepLost(ctx, lost, present)
	for _, b := range remove {
		if failure := s.target.Remove(ctx, b.name); failure != nil {
			err = errors.Join(err, failure)
		} else {
			s.log.Info().Str("file", s.target.Path(b.name)).Msg("an old backup was removed")
		}
	}
	return err
}

// keepLost marks backups, so that they also stay after the cluster has passed their numbers.
func (s *Scheduler) keepLost(ctx context.Context, lost []stored, present stored) {
	for _, b := range lost {
		if !b.kept {
			err := s.target.Save(ctx, b.name+keepSuffix, func(io.Writer) error { return nil })
			s.log.Warn().Err(err).Str("file", s.target.Path(b.name)).Uint64("index", present.index).Int64("revision", present.revision).
				Msg("a backup has a higher index than the cluster and is kept")
		}
	}
}

// mayOwn reports whether this member may have given a backup that name. A clone may be saving others right now.
func (s *Scheduler) mayOwn(name string) bool {
	parsed := parseNames(s.prefix, []string{name})
	return len(parsed) == 1 && parsed[0].mayBeOf(s.origin)
}

// save makes a backup. If only storing it fails, the result still describes that backup.
func (s *Scheduler) save(ctx context.Context) (stored, error) {
	if err := s.target.RemoveUnfinished(ctx, s.prefix, s.mayOwn); err != nil {
		return stored{}, err
	}
	source, err := s.node.OpenBackup(ctx)
	if err != nil {
		return stored{}, err
	}
	defer source.Close()
	made := newStored(s.prefix, source.Info().Index, source.Info().Revision, source.Info().Time).withFounding(s.origin.Founding)
	made.name += s.recipients.Suffix()
	var counted countingWriter
	err = s.target.Save(ctx, made.name, func(file io.Writer) error {
		counted = countingWriter{w: file}
		return s.recipients.Encrypt(&counted, func(w io.Writer) error { return source.WriteTo(w, ctx.Done()) })
	})
	if err == nil {
		s.watchSaved(made.name, counted.bytes)
	}
	return made, err
}
