package render

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
)

// A program may need several files to agree, such as a certificate and its key. So the templates that have one reload
// command form a group, which is read at one index, written, and then reloaded once. Each group has its own follower.

// job is a template in a run.
type job struct {
	resource
	*memory
	source *source

	rendered   *snapshot // what the file was made from; nil while the template fails
	renderedAt time.Time
}

// name is the template in messages.
func (j *job) name() string { return cmp.Or(j.Dest, j.Src) }

// reloadKey is equal for templates whose reload commands are equal, once {{.src}} is filled in. It is "" for a
// template that is reloaded alone, or not at all.
func (r resource) reloadKey() string {
	if info, err := os.Stat(r.Dest); err == nil && info.Mode().Type() == fs.ModeNamedPipe {
		return "" // no other template waits for its reader
	}
	command := withSrc(r.Reload, r.realDest())
	if strings.Contains(command, srcVariable) {
		return "" // the variable has another value for each file
	}
	return command
}

// realDest returns the absolute name of the file that is written.
func (r resource) realDest() string {
	d, _ := findDestination(r.Dest) // writing reports the error
	dest, _ := filepath.Abs(cmp.Or(d.path, r.Dest))
	return dest
}

// groupByReload keeps the order of the templates.
func groupByReload(jobs []*job) (groups [][]*job) {
	positions := map[string]int{}
	for _, j := range jobs {
		key := j.reloadKey()
		if i, ok := positions[key]; ok && key != "" {
			groups[i] = append(groups[i], j)
			continue
		}
		positions[key] = len(groups)
		groups = append(groups, []*job{j})
	}
	return groups
}

// reading is what one template got from readAll.
type reading struct {
	job      *job
	snapshot *snapshot // nil if err is not
	err      error
}

// readings are the keys of several templates at one index, where the server allows that.
type readings []reading

// readAll leaves an error that concerns one template, such as a missing permission, in its reading. It fails as a whole
// in an outage, because the templates that were read just before it would otherwise be reloaded without the others.
func readAll(ctx context.Context, jobs []*job) (readings, error) {
	all := make(readings, len(jobs))
	var newest uint64
	for i, j := range jobs {
		s, err := j.source.readAt(ctx, 0)
		if isTransient(ctx, err) {
			return nil, err
		}
		all[i] = reading{job: j, snapshot: s, err: err}
		if err == nil {
			newest = max(newest, s.newestIndex())
		}
	}
	for i := range all {
		r := &all[i]
		if r.err == nil {
			r.snapshot, r.err = r.snapshot.alignedTo(ctx, newest)
		}
		if isTransient(ctx, r.err) {
			return nil, r.err
		}
	}
	return all, nil
}

// isTransient reports whether a read has failed for a reason that has nothing to do with its template.
func isTransient(ctx context.Context, err error) bool {
	if err == nil {
		return false
	}
	return ctx.Err() != nil || cli.IsUnreachable(err) || kvclient.IsTemporary(err) || kvclient.IsCompacted(err)
}

// awaitChange returns nil when any snapshot may be out of date, or after limit unless that is 0.
func (all readings) awaitChange(ctx context.Context, limit time.Duration) error {
	var snapshots []*snapshot
	for _, r := range all {
		if r.err == nil {
			snapshots = append(snapshots, r.snapshot)
		}
	}
	return awaitAnyChange(ctx, limit, snapshots...)
}

// follow keeps the files of a group up to date until stop ends. Checks and a reload that have begun go on until ctx ends.
func (t *templateRun) follow(ctx, stop context.Context, group []*job) {
	f := follower[readings]{
		read: func(ctx context.Context) (readings, error) { return readAll(ctx, group) },
		use:  func(_ context.Context, all readings) error { return t.apply(ctx, all) },
		warn: func(err error) {
			each, ok := errors.AsType[failuresError](err)
			if !ok {
				each.add(err, group...)
			}
			for _, failure := range each {
				t.app.WarnOfFailure("%s; trying again", cli.Message(failure))
			}
		},
		delay: t.delay, interval: t.interval,
	}
	f.run(stop)
}

// apply writes the files in their order, and then runs each reload command that is due once. A template that fails
// keeps its old file, and holds back no other.
func (t *templateRun) apply(ctx context.Context, all readings) error {
	var failures failuresError
	var toReload []*job
	for _, r := range all {
		j := r.job
		if r.err == nil && j.isCurrent(r.snapshot, t.interval) {
			continue
		}
		content, err := t.render(ctx, r)
		if err != nil {
			failures.add(err, j)
			continue
		}
		j.rendered, j.renderedAt = r.snapshot, time.Now()
		switch changed, err := j.installer.install(ctx, j.resource, content); {
		case err != nil:
			failures.add(err, j)
		case j.installer.needsReload:
			toReload = append(toReload, j)
		case changed:
			failures.add(t.reportUpdate(j), j)
		}
	}
	for _, group := range groupByReload(toReload) {
		failures.add(t.reload(ctx, group), group...)
	}
	return failures.orNil()
}

// isCurrent reports whether a template may be skipped when its group is read for another's sake. Otherwise, a file
// that contains the time would cause a reload at each of the other's retries.
func (j *job) isCurrent(s *snapshot, interval time.Duration) bool {
	last := j.rendered
	if last == nil || len(last.lists) > 0 { // only rendering reads those
		return false
	}
	if interval > 0 && time.Since(j.renderedAt) >= interval {
		return false
	}
	return last.found == s.found && last.lastWrite == s.lastWrite && maps.Equal(last.values, s.values)
}

// reload runs the command that the templates share.
func (t *templateRun) reload(ctx context.Context, group []*job) error {
	first := group[0]
	if err := first.installer.run(ctx, first.Reload, first.realDest()); err != nil {
		return fmt.Errorf("written, but the reload failed: %w", err)
	}
	var errs []error
	for _, j := range group {
		errs = append(errs, j.installer.reloaded(), t.reportUpdate(j))
	}
	return errors.Join(errs...)
}

func (t *templateRun) reportUpdate(j *job) error {
	return t.app.Result(map[string]string{"updated": j.Dest}, "updated %s", j.Dest)
}

// failuresError is errors that each begin with the names of their templates.
type failuresError []error

// add records an error unless it is nil, and makes the next round render those templates again.
func (f *failuresError) add(err error, jobs ...*job) {
	if err == nil {
		return
	}
	var names []string
	for _, j := range jobs {
		j.rendered = nil
		names = append(names, j.name())
	}
	*f = append(*f, fmt.Errorf("%s: %w", strings.Join(names, ", "), err))
}

func (f failuresError) Error() string   { return errors.Join(f...).Error() }
func (f failuresError) Unwrap() []error { return f }

func (f failuresError) orNil() error {
	if len(f) == 0 {
		return nil
	}
	return f
}
