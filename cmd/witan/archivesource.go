package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cmd/witan/internal/backups"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/cmd/witan/internal/memlimit"
	"github.com/witan-kv/witan/internal/agefile"
	"github.com/witan-kv/witan/internal/archive"
	"github.com/witan-kv/witan/internal/moment"
)

// The memory of a replay. Its caches are small, so that the heap has room for pieces and for garbage.
const (
	replayMemory = 64 << 20 // sizes the stores
	replayHeap   = 144 << 20
)

// archiveSource has the flags that the commands on an archive share.
type archiveSource struct {
	from, founding string
	identityFiles  []string
}

func (a *archiveSource) addFlags(set *flag.FlagSet) {
	set.StringVar(&a.from, "from", "", "")
	set.StringVar(&a.founding, "founding", "", "")
	set.Func("identity", "", appendTo(&a.identityFiles))
}

// read opens the archive and calls use. Replays keep their stores below the directory scratch.
func (a *archiveSource) read(ctx context.Context, scratch string, stderr io.Writer, use func(*archive.Reader) error) error {
	target, err := backups.ArchiveTarget(a.from)
	if err != nil {
		return err
	}
	identities, err := agefile.ReadIdentities(a.identityFiles)
	if err != nil {
		return err
	}
	stores := offline.Config{DataDir: scratch, MemoryLimit: replayMemory, Logger: newLogger(stderr, "error")}
	r := archive.Reader{
		Target: target, Load: stores.LoadBase, Identities: identities, Founding: a.founding, Zone: time.Local,
		Warn: func(warning string) { printWarnings(stderr, []string{warning}) },
	}
	if err := r.Open(ctx); err != nil {
		return err
	}
	defer memlimit.Find(0).LimitHeapFrom(replayHeap)()
	return use(&r)
}

// replay writes the backup of a moment to w, and says which moment that is.
func (a *archiveSource) replay(ctx context.Context, at time.Time, scratch string, w, stdout, stderr io.Writer) (got archive.Replayed, err error) {
	err = a.read(ctx, scratch, stderr, func(r *archive.Reader) error {
		got, err = r.Replay(ctx, at, w)
		return err
	})
	if err == nil {
		fmt.Fprintf(stdout, "replayed to %s; log entries: %d, saved by %q, founding %s\n",
			moment.Format(got.At, time.Local), got.Entries, got.Member, got.History)
	}
	return got, err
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
	set.StringVar(&m.at, "at", "", "")
	set.StringVar(&m.before, "before", "", "")
}

func (m *momentFlags) given() bool { return m.at != "" || m.before != "" }

func (m *momentFlags) parse(now time.Time) (time.Time, error) {
	switch {
	case m.at != "" && m.before != "":
		return now, &config.UsageError{Err: errors.New("give --at or --before, not both")}
	case m.before != "":
		t, err := parseMoment("before", m.before, now)
		return t.Add(-time.Nanosecond), err
	case strings.EqualFold(m.at, "latest"):
		return archive.Latest, nil
	}
	return parseMoment("at", m.at, now)
}

func parseMoment(flagName, text string, now time.Time) (time.Time, error) {
	t, err := moment.Parse(text, now, time.Local)
	if err != nil {
		return t, fmt.Errorf("--%s: %w", flagName, err)
	}
	return t, nil
}
