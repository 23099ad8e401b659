package raftlog

import (
	"errors"
	stdlog "log"
	"log/slog"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble"
	"github.com/lni/dragonboat/v4/raftpb"
	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"
)

// failingLog fails as Pebble does.
type failingLog struct {
	recordingLog
	fail func() error
}

func (l *failingLog) SaveRaftState([]raftpb.Update, uint64) error { return l.fail() }

// An error or a panic of the log store halts the member, also during a deferred write.
func TestLogFailureHalts(t *testing.T) {
	for name, fail := range map[string]func() error{
		"error": func() error { return unix.EIO },
		"panic": func() error { panic(error(unix.EIO)) },
	} {
		for _, deferred := range []bool{false, true} {
			l, _ := newTestLog(0)
			l.ILogDB = &failingLog{fail: fail}
			var why error
			l.halt = func(err error) { why = err }
			if deferred {
				u := update(1, 1, 1)
				l.written[replicaOf(&u)] = update(1, 1, 0).State
				if err := l.SaveRaftState([]raftpb.Update{u}, 1); err != nil || why != nil {
					t.Fatalf("%s: a commit index was not put off: %v, %v", name, err, why)
				}
				l.since = l.since.Add(-l.delay)
				_ = l.SaveRaftState(nil, 1)
			} else if err := l.SaveRaftState([]raftpb.Update{update(1, 1, 0, 1)}, 1); !errors.Is(err, unix.EIO) {
				t.Errorf("%s: returned %v", name, err)
			}
			if !errors.Is(why, unix.EIO) || !strings.Contains(why.Error(), "start the member again") {
				t.Errorf("%s, deferred %v: halted with %v", name, deferred, why)
			}
		}
	}
}

// A line of the standard logger halts the member only if it is Pebble's and names a disk error.
func TestPebbleDiskErrorHalts(t *testing.T) {
	var heard []string
	f := func(text string) { heard = append(heard, text) }
	before := panicHandler.Swap(&f)
	defer panicHandler.Store(before)
	installLoggers(zerolog.Nop())
	stdlog.Print("traces export: 507 from the collector: no space left on device")
	slog.Error("MANIFEST sync failed: input/output error")
	pebble.DefaultLogger.Infof("[JOB 3] flushed")
	pebble.DefaultLogger.Infof("[JOB 4] WAL file /no space left on device/000002.log stopped reading")
	pebble.DefaultLogger.Infof("MANIFEST sync failed: sync logdb-0/MANIFEST-000001: input/output error")
	if len(heard) != 1 || !strings.HasPrefix(heard[0], "MANIFEST sync failed: sync") {
		t.Errorf("heard %q", heard)
	}
}

func TestPanicHaltsOnlySingleHost(t *testing.T) {
	c := testConfig(t.TempDir())
	halts := 0
	c.Halt = func(error) { halts++ }
	h, other := mustOpen(t, c), mustOpen(t, testConfig(t.TempDir()))
	h.HaltOnPanic(func() bool { return true })
	expect := func(when string, want int) {
		defer func() {
			if _ = recover(); halts != want {
				t.Errorf("%s: %d halts so far, want %d", when, halts, want)
			}
		}()
		raftLogger{log: zerolog.Nop()}.Panicf("failed")
	}
	expect("beside another host", 0)
	must(t, other.Close())
	expect("alone", 1)
	must(t, h.Close())
	expect("closed", 1)
}

// A bug is not reported as a disk error.
func TestRuntimeErrorStillPanics(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("an index out of range was taken for an error of the disk")
		}
	}()
	l, _ := newTestLog(0)
	l.ILogDB = &failingLog{fail: func() error { return []error{}[len(t.Name())] }}
	l.halt = func(error) {}
	_ = l.SaveRaftState([]raftpb.Update{update(1, 1, 0, 1)}, 1)
}
