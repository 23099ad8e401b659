package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/observe"
)

// The name of a backup consists of the member's name, the cluster ID, the index and the time:
//
//	infra1-7e27652122e8b2ae-00000000000000004711-20260102T150405Z.wbk
//
// A backup gets this name only when it is complete.
const (
	suffix     = ".wbk"
	timeLayout = "20060102T150405Z"

	// retryInterval is the longest wait after a failed backup.
	retryInterval = time.Minute
)

// Target stores backups by name. Dir and s3.Location implement it.
type Target interface {
	// Save stores the output of write. The name appears only when all data is durable.
	Save(ctx context.Context, name string, write func(io.Writer) error) error
	// List returns the names that begin with prefix.
	List(ctx context.Context, prefix string) ([]string, error)
	Remove(ctx context.Context, name string) error
	// RemoveUnfinished removes the partial data of interrupted saves whose names begin with prefix.
	RemoveUnfinished(ctx context.Context, prefix string) error
	// Path returns the path or URL that Open takes for the named backup.
	Path(name string) string
}

// Config holds the settings of a Scheduler.
type Config struct {
	Target   Target
	Member   string        // the member's name, with which the names of its backups begin
	Interval time.Duration // between two backups; must be positive
	Keep     int           // older backups beyond this number are deleted
	Observer *observe.Observer
	Logger   zerolog.Logger
}

// Scheduler makes the periodic backups of one member.
type Scheduler struct {
	target   Target
	prefix   string // of the names of this member's backups
	interval time.Duration
	keep     int
	node     *cluster.Node
	log      zerolog.Logger
	metrics  backupMetrics
}

// NewScheduler returns a Scheduler for node and registers its metrics. Run starts it.
func NewScheduler(node *cluster.Node, c Config) *Scheduler {
	s := &Scheduler{
		target: c.Target, interval: c.Interval, keep: c.Keep, node: node, log: c.Logger,
		// A member's name may contain characters that a file name may not.
		prefix: url.PathEscape(c.Member) + "-" + strconv.FormatUint(node.ClusterID(), 16) + "-",
	}
	s.metrics.register(c.Observer, c.Interval)
	return s
}

// Run makes a backup whenever the newest one is older than the interval, until ctx ends. Backups of
// earlier runs count, so frequent restarts do not prevent backups. Failures are logged and retried.
func (s *Scheduler) Run(ctx context.Context) {
	wait := s.due(ctx, time.Now())
	for {
		timer := time.NewTimer(wait)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return
		}
		path, err := s.save(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			s.metrics.failures.Add(1)
			wait = min(s.interval, retryInterval)
			s.log.Error().Err(err).Stringer("retry", wait).Msg("a scheduled backup has failed")
			continue
		}
		s.metrics.newest.Store(time.Now().Unix())
		s.log.Info().Str("file", path).Msg("a scheduled backup was made")
		if err := s.prune(ctx); err != nil && ctx.Err() == nil {
			s.log.Error().Err(err).Msg("old backups could not be removed")
		}
		wait = s.interval
	}
}

// due returns how long to wait before the first backup.
func (s *Scheduler) due(ctx context.Context, now time.Time) time.Duration {
	own, err := s.list(ctx)
	if err != nil || len(own) == 0 {
		return 0
	}
	last := own[len(own)-1].created
	s.metrics.newest.Store(last.Unix())
	return min(max(last.Add(s.interval).Sub(now), 0), s.interval) // last may be in the future
}

// stored is a complete backup of this member.
type stored struct {
	name    string
	created time.Time
}

// list returns the complete backups of this member, oldest first.
func (s *Scheduler) list(ctx context.Context) ([]stored, error) {
	names, err := s.target.List(ctx, s.prefix)
	if err != nil {
		return nil, err
	}
	var all []stored
	for _, name := range names {
		rest, ok := strings.CutPrefix(name, s.prefix)
		rest, whole := strings.CutSuffix(rest, suffix)
		digits, stamp, _ := strings.Cut(rest, "-")
		_, indexErr := strconv.ParseUint(digits, 10, 64)
		at, timeErr := time.Parse(timeLayout, stamp)
		if ok && whole && indexErr == nil && timeErr == nil {
			all = append(all, stored{name, at})
		}
	}
	slices.SortFunc(all, func(x, y stored) int {
		if c := x.created.Compare(y.created); c != 0 {
			return c
		}
		return strings.Compare(x.name, y.name)
	})
	return all, nil
}

// prune removes all but the newest s.keep backups.
func (s *Scheduler) prune(ctx context.Context) error {
	own, err := s.list(ctx)
	if err != nil {
		return err
	}
	var errs []error
	for len(own) > s.keep {
		errs = append(errs, s.target.Remove(ctx, own[0].name))
		own = own[1:]
	}
	return errors.Join(errs...)
}

// save makes a backup and returns its path or URL.
func (s *Scheduler) save(ctx context.Context) (path string, err error) {
	if err := s.target.RemoveUnfinished(ctx, s.prefix); err != nil {
		return "", err
	}
	source, err := s.node.OpenBackup(ctx)
	if err != nil {
		return "", err
	}
	defer source.Close()
	info := source.Info()
	name := fmt.Sprintf("%s%020d-%s%s", s.prefix, info.Index, info.Time.UTC().Format(timeLayout), suffix)
	return s.target.Path(name), s.target.Save(ctx, name, func(w io.Writer) error { return source.WriteTo(w, ctx.Done()) })
}
