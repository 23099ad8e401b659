package recovery

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/cluster/backups"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/cmd/witan/internal/memlimit"
	"github.com/witan-kv/witan/internal/util/agefile"
	"github.com/witan-kv/witan/internal/util/s3"
	"github.com/witan-kv/witan/internal/util/shell"
	"github.com/witan-kv/witan/internal/util/timefmt"
)

// The memory of a replay. Its caches are small, so that the heap has room for pieces and for garbage.
const (
	replayMemory = 64 << 20 // sizes the stores
	replayHeap   = 144 << 20
)

// nearChange is how soon after --at a change is pointed out. witanctl history prints when a write was accepted,
// rounded down, and the archive has the later time at which it was applied.
const nearChange = time.Second

// Parts of several help texts.
const (
	identityHelp = "decrypt with the private key in this file; may be repeated"
	backupHelp   = "BACKUP is a file, s3://BUCKET/NAME[?endpoint=URL], or - for standard input.\n"
	dirHelp      = "DIR is the data directory of a stopped member.\n"
	archiveHelp  = "ARCHIVE is a backup archive: the --backup-dir or --backup-to of a member with --backup-continuous.\n"
)

// archiveSource has the flags that the commands on an archive share.
type archiveSource struct {
	from, founding string
	identityFiles  []string
	zone           *time.Location // of the time that was asked for, and so of errors; nil is the local zone
}

func (a *archiveSource) addFlags(set *flag.FlagSet) {
	set.StringVar(&a.founding, "founding", "", "ID of the timeline to use, if witan verify lists more than one founding")
	set.Func("identity", identityHelp, appendTo(&a.identityFiles))
}

// withRetries lets a command outlast a short outage of a bucket.
func withRetries(ctx context.Context, stderr io.Writer) context.Context {
	return s3.WithRetries(ctx, func(warning string) { command.Warn(stderr, warning) })
}

// read opens the archive and calls use. Replays keep their stores below the directory scratch.
func (a *archiveSource) read(ctx context.Context, scratch string, stderr io.Writer, use func(context.Context, *archive.Reader) error) error {
	ctx = withRetries(ctx, stderr)
	target, err := backups.ArchiveTarget(ctx, a.from)
	if err != nil {
		return err
	}
	identities, err := agefile.ReadIdentities(a.identityFiles)
	if err != nil {
		return err
	}
	stores := offline.Config{DataDir: scratch, MemoryLimit: replayMemory, Logger: command.NewLogger(stderr, "error")}
	r := archive.Reader{
		Target: target, Load: stores.LoadBase, Identities: identities, Founding: a.founding, Zone: cmp.Or(a.zone, time.Local),
		Warn: func(warning string) { command.Warn(stderr, warning) },
	}
	defer memlimit.Find(0).LimitHeapFrom(replayHeap)()
	defer showProgress(stderr, r.Activity)()
	if err := r.Open(ctx); err != nil {
		return err
	}
	return use(ctx, &r)
}

// showProgress prints the activity of a long command if it has changed: after 3 seconds, and later twice a minute.
func showProgress(stderr io.Writer, activity func() string) (stop func()) {
	done := make(chan struct{})
	var printer sync.WaitGroup
	printer.Go(func() {
		for shown, pause := "", 3*time.Second; ; pause = min(pause+time.Second, 30*time.Second) {
			select {
			case <-done:
				return
			case <-time.After(pause):
			}
			if text := activity(); text != shown {
				shown = text
				fmt.Fprintln(stderr, text)
			}
		}
	})
	return func() {
		close(done)
		printer.Wait()
	}
}

// replay writes the backup of a moment to w, and says which moment that is.
func (a *archiveSource) replay(ctx context.Context, at askedMoment, scratch string, w, stdout, stderr io.Writer) (got archive.Replayed, err error) {
	a.zone = at.Location()
	err = a.read(ctx, scratch, stderr, func(ctx context.Context, r *archive.Reader) error {
		if !at.age && !at.before && !at.Equal(archive.Latest) {
			r.LookAhead = nearChange
		}
		if got, err = r.Replay(ctx, at.Time, w); err == nil && at.Equal(archive.Latest) {
			err = a.checkNewerBackup(ctx, r, &got, stderr)
		}
		if errors.Is(err, archive.ErrEndLost) || errors.Is(err, archive.ErrNoMoment) {
			return errors.Join(err, adviseBackup(ctx, r.Target))
		}
		return err
	})
	if c := got.Next; c != nil {
		fmt.Fprintf(stderr, "the result lacks a change just after that moment: %s %s at %s\n"+
			"witanctl history dates a change slightly earlier than the archive does; witan changes lists the times for --at\n",
			c.Action, shell.Printable(c.Key), timefmt.Format(c.Time, a.zone))
	}
	if errors.Is(err, archive.ErrNotRead) && at.age {
		err = errors.Join(err, fmt.Errorf("an age moves with the clock; this attempt was for --at %s", timefmt.Format(at.Time, a.zone)))
	}
	if err == nil {
		fmt.Fprintf(stdout, "replayed to %s; log entries: %d, saved by %q, founding %s\n",
			timefmt.Format(got.At, time.Local), got.Entries, got.Member, got.History)
	}
	return got, err
}

// checkNewerBackup fails if a backup beside the archive has changes that it lacks. The replay does not take
// such a backup by itself, because the other members are restored with the moment that it prints.
func (a *archiveSource) checkNewerBackup(ctx context.Context, r *archive.Reader, got *archive.Replayed, stderr io.Writer) error {
	target := r.Target
	anyway := "to use the archive anyway, replace --at latest with --at " + timefmt.Format(got.At, a.zone)
	names, err := target.List(ctx, "")
	if err != nil {
		return fmt.Errorf("cannot look for a newer backup beside the archive: %w\n%s", err, anyway)
	}
	manual := backups.ReadManual(ctx, target, names, r.Identities, r.Warn)
	switch name, sameFounding := backups.NewerThan(got, names, manual); {
	case sameFounding:
		return fmt.Errorf("a newer backup has changes that the archive lacks; to keep them, use this file instead, and restore it without --at: %s\n%s",
			shell.Quote(target.Path(name)), anyway)
	case name != "" && a.founding == "":
		command.Warn(stderr, "a backup of another timeline is newer than the archive; see what it holds with: witan verify "+shell.Quote(target.Path(name)))
	}
	return nil
}

// adviseBackup names the newest scheduled backup beside an archive whose end cannot be restored, or returns nil.
// Otherwise, the user would restore an earlier moment, and lose the changes that this backup still has.
func adviseBackup(ctx context.Context, target archive.Target) error {
	names, _ := target.List(ctx, "") // the advice only adds to another error
	newest := backups.Newest(names, func(name string) string { return shell.Quote(target.Path(name)) })
	if newest == "" {
		return nil
	}
	return fmt.Errorf("a scheduled backup may be newer than what the archive can restore; "+
		"check its time and its number of keys with witan verify, and to use it, restore this file without --at: %s", newest)
}

// scratchDir returns the place for the stores of a replay that has no result. /tmp is often in memory.
func scratchDir() string {
	if os.Getenv("TMPDIR") == "" {
		if probe, err := os.MkdirTemp("/var/tmp", ".witan-"); err == nil && os.Remove(probe) == nil {
			return "/var/tmp"
		}
	}
	return os.TempDir()
}

// momentFlags are --at and --before.
type momentFlags struct{ at, before string }

func (m *momentFlags) addFlags(set *flag.FlagSet) {
	set.StringVar(&m.at, "at", "", "point in time to restore: latest, or a time such as "+timefmt.Forms)
	set.StringVar(&m.before, "before", "", "instead of --at, restore the state just before this time, as printed by witan changes")
}

func (m *momentFlags) given() bool { return m.at != "" || m.before != "" }

// askedMoment is a moment in the zone of the question, and how it was given.
type askedMoment struct {
	time.Time
	before, age bool
}

func (m *momentFlags) parse(now time.Time) (askedMoment, error) {
	switch {
	case m.at != "" && m.before != "":
		return askedMoment{}, command.Usagef("give --at or --before, not both")
	case m.before != "":
		t, err := parseMoment("before", m.before, now)
		return askedMoment{Time: t.Add(-time.Nanosecond), before: true, age: timefmt.IsAge(m.before)}, err
	case strings.EqualFold(m.at, "latest"):
		return askedMoment{Time: archive.Latest.Local()}, nil
	}
	t, err := parseMoment("at", m.at, now)
	return askedMoment{Time: t, age: timefmt.IsAge(m.at)}, err
}

func parseMoment(flagName, text string, now time.Time) (time.Time, error) {
	t, err := timefmt.Parse(text, now, time.Local)
	if err != nil {
		return t, fmt.Errorf("--%s: %w", flagName, err)
	}
	return t, nil
}
