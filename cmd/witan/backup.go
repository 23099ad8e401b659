package main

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
	"github.com/witan-kv/witan/cmd/witan/internal/s3"
)

// Scheduled backups are files in --backup-dir or objects at --backup-to, called
// after the member, the cluster, the index and the time:
//
//	infra1-7e27652122e8b2ae-00000000000000004711-20260102T150405Z.wbk
//
// A backup gets its name when it is complete, so whatever has this form is whole.
const (
	backupSuffix = ".wbk"
	backupTime   = "20060102T150405Z"

	// retryBackup is how long to wait after a backup that failed, or less if
	// they are to come more often.
	retryBackup = time.Minute
)

// backupTarget is where scheduled backups are kept: a backupDir or an s3.Location.
type backupTarget interface {
	// Save stores what write writes. The name exists only once all of it is durable.
	Save(ctx context.Context, name string, write func(io.Writer) error) error
	// List returns the names that begin with prefix.
	List(ctx context.Context, prefix string) ([]string, error)
	Remove(ctx context.Context, name string) error
	// RemoveUnfinished removes what a killed process has left of names that begin with prefix.
	RemoveUnfinished(ctx context.Context, prefix string) error
	// Path returns what witan restore takes for the backup with that name.
	Path(name string) string
}

// parseBackupTo checks --backup-to and keeps the location that it names.
func (c *config) parseBackupTo() (err error) {
	if c.BackupTo == "" {
		return nil
	}
	if c.BackupDir != "" {
		return errors.New("--backup-to and --backup-dir are both set; a member takes one of them")
	}
	if c.backupS3, err = s3.Parse(c.BackupTo); err != nil {
		return fmt.Errorf("--backup-to: %w", err)
	}
	return nil
}

// backups makes the scheduled backups of a member.
type backups struct {
	target   backupTarget
	prefix   string // of the names of its own
	interval time.Duration
	keep     int
	node     *cluster.Node
	log      zerolog.Logger
	metrics  backupMetrics
}

// startBackups begins to make scheduled backups, if there are to be any.
func (p *program) startBackups() {
	c := &p.config
	if c.BackupDir == "" && c.BackupTo == "" || c.BackupInterval == 0 {
		return
	}
	var target backupTarget = backupDir{dir: c.BackupDir, checkSpace: p.node.CheckSpace}
	if c.BackupTo != "" {
		target = c.backupS3
	}
	ctx, stop := context.WithCancel(context.Background())
	p.stopBackups = stop
	b := backups{
		target: target, interval: c.BackupInterval, keep: c.BackupKeep, node: p.node, log: p.log,
		// A name may hold anything; a file name may not.
		prefix: url.PathEscape(c.Name) + "-" + strconv.FormatUint(p.node.ClusterID(), 16) + "-",
	}
	b.metrics.register(c.observer, c.BackupInterval)
	p.serving.Go(func() { b.run(ctx) })
}

// run makes a backup whenever the newest one is old enough, also if that was
// made before this start: a member that is restarted often is not left without.
func (b *backups) run(ctx context.Context) {
	wait := b.due(ctx, time.Now())
	for {
		timer := time.NewTimer(wait)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return
		}
		path, err := b.make(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			b.metrics.failures.Add(1)
			wait = min(b.interval, retryBackup)
			b.log.Error().Err(err).Stringer("retry", wait).Msg("a scheduled backup has failed")
			continue
		}
		b.metrics.newest.Store(time.Now().Unix())
		b.log.Info().Str("file", path).Msg("a scheduled backup was made")
		if err := b.prune(ctx); err != nil && ctx.Err() == nil {
			b.log.Error().Err(err).Msg("old backups could not be removed")
		}
		wait = b.interval
	}
}

// due returns how long to wait before the first backup.
func (b *backups) due(ctx context.Context, now time.Time) time.Duration {
	own, err := b.own(ctx)
	if err != nil || len(own) == 0 {
		return 0
	}
	last := own[len(own)-1].made
	b.metrics.newest.Store(last.Unix())
	return min(max(last.Add(b.interval).Sub(now), 0), b.interval) // a clock may have been ahead
}

// made is a complete backup of this member.
type made struct {
	name  string
	index uint64
	made  time.Time
}

// own lists the complete backups of this member, the oldest first.
func (b *backups) own(ctx context.Context) ([]made, error) {
	names, err := b.target.List(ctx, b.prefix)
	if err != nil {
		return nil, err
	}
	var all []made
	for _, name := range names {
		rest, ok := strings.CutPrefix(name, b.prefix)
		rest, whole := strings.CutSuffix(rest, backupSuffix)
		digits, stamp, _ := strings.Cut(rest, "-")
		index, indexErr := strconv.ParseUint(digits, 10, 64)
		at, timeErr := time.Parse(backupTime, stamp)
		if ok && whole && indexErr == nil && timeErr == nil {
			all = append(all, made{name, index, at})
		}
	}
	slices.SortFunc(all, func(x, y made) int {
		if c := x.made.Compare(y.made); c != 0 {
			return c
		}
		return strings.Compare(x.name, y.name)
	})
	return all, nil
}

// prune removes backups beyond those that are to be kept.
func (b *backups) prune(ctx context.Context) error {
	own, err := b.own(ctx)
	if err != nil {
		return err
	}
	var errs []error
	for len(own) > b.keep {
		errs = append(errs, b.target.Remove(ctx, own[0].name))
		own = own[1:]
	}
	return errors.Join(errs...)
}

// make makes a backup and returns where it is.
func (b *backups) make(ctx context.Context) (path string, err error) {
	if err := b.target.RemoveUnfinished(ctx, b.prefix); err != nil {
		return "", err
	}
	source, err := b.node.OpenBackup(ctx)
	if err != nil {
		return "", err
	}
	defer source.Close()
	info := source.Info()
	name := fmt.Sprintf("%s%020d-%s%s", b.prefix, info.Index, info.Time.UTC().Format(backupTime), backupSuffix)
	return b.target.Path(name), b.target.Save(ctx, name, func(w io.Writer) error { return source.WriteTo(w, ctx.Done()) })
}
