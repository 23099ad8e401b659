package raftlog

import (
	"bytes"
	"errors"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/formats"
)

const blobShard = 2

// blobFixture is a log without replicas, in which each write of large entries gets a file of its own.
type blobFixture struct {
	*testing.T
	config Config
	host   *Host
	want   []raftpb.Entry // the log
}

func newBlobFixture(t *testing.T, version int) *blobFixture {
	f := &blobFixture{T: t, config: testConfig(t.TempDir())}
	f.config.Version, f.config.Applied = func() int { return version }, func(uint64) uint64 { return 0 }
	f.reopen()
	t.Cleanup(func() { must(t, f.host.Close()) })
	return f
}

func (f *blobFixture) reopen() {
	if f.host != nil {
		must(f.T, f.host.Close())
	}
	f.host = mustOpen(f.T, f.config)
	f.host.cfg.blobFileBytes = 1
}

// entriesOf returns an update with entries of the given sizes.
func entriesOf(term, first uint64, sizes ...int) []raftpb.Update {
	u := raftpb.Update{ShardID: blobShard, ReplicaID: 1, State: raftpb.State{Term: term}}
	for i, size := range sizes {
		index := first + uint64(i)
		u.EntriesToSave = append(u.EntriesToSave,
			raftpb.Entry{Term: term, Index: index, ClientID: 1, Type: raftpb.EncodedEntry, Cmd: bytes.Repeat([]byte{byte(16*term + index)}, size)})
	}
	return []raftpb.Update{u}
}

func (f *blobFixture) save(term, first uint64, sizes ...int) {
	f.Helper()
	updates := entriesOf(term, first, sizes...)
	must(f.T, f.host.log.SaveRaftState(updates, logWorker))
	if !reflect.DeepEqual(updates, entriesOf(term, first, sizes...)) {
		f.Fatal("the caller's entries have changed")
	}
	f.want = append(slices.DeleteFunc(f.want, func(e raftpb.Entry) bool { return e.Index >= first }), updates[0].EntriesToSave...)
}

func (f *blobFixture) removeTo(index uint64) {
	must(f.T, f.host.log.RemoveEntriesTo(blobShard, 1, index))
	f.want = slices.DeleteFunc(f.want, func(e raftpb.Entry) bool { return e.Index < index })
}

func (f *blobFixture) read(maxSize uint64) ([]raftpb.Entry, error) {
	entries, _, err := f.host.log.IterateEntries(nil, 0, blobShard, 1, f.want[0].Index, 10_000, maxSize)
	return entries, err
}

func (f *blobFixture) files() []string {
	files, err := filepath.Glob(filepath.Join(f.host.dir, "*.blob"))
	must(f.T, err)
	return files
}

// check compares the log with f.want, and counts its files.
func (f *blobFixture) check(files int) {
	f.Helper()
	got, err := f.read(math.MaxUint64)
	must(f.T, err)
	if !reflect.DeepEqual(got, f.want) {
		f.Fatalf("the %d entries that were read differ from the %d that were written", len(got), len(f.want))
	}
	if got := f.files(); len(got) != files {
		f.Fatalf("files %q, want %d", got, files)
	}
}

func TestBlobsLastAsLongAsTheirEntries(t *testing.T) {
	f := newBlobFixture(t, formats.Cluster)
	f.save(1, 1, 10, minBlobBytes, minBlobBytes-1, 2*minBlobBytes)
	f.save(1, 5, minBlobBytes, minBlobBytes)
	f.check(2)
	if got, err := f.read(minBlobBytes); err != nil || len(got) != 2 {
		t.Errorf("%d entries, %v; want those up to the first that exceeds the limit", len(got), err)
	}
	f.save(2, 6, minBlobBytes) // a new leader replaces an entry
	f.reopen()
	f.save(2, 7, slices.Repeat([]int{10}, 2*blobChunk)...)
	f.check(3)
	f.removeTo(4)
	f.check(3)
	f.removeTo(5)
	f.check(2)
	f.removeTo(6)
	f.check(2)
	f.removeTo(7)
	f.check(0)
	f.save(2, 8, minBlobBytes)
	f.reopen()
	f.removeTo(8)
	f.check(1)
}

// crashingLog is a store whose process ends before it has written anything.
type crashingLog struct{ raftio.ILogDB }

func (crashingLog) SaveRaftState([]raftpb.Update, uint64) error { return os.ErrClosed }

// The entries that a write was about to replace are still the log after a crash.
func TestBlobsOfAnInterruptedWriteAreIgnored(t *testing.T) {
	f := newBlobFixture(t, formats.Cluster)
	f.save(1, 1, minBlobBytes, minBlobBytes, minBlobBytes)
	f.reopen()
	l, err := openBlobLog(crashingLog{f.host.log}, f.host.dir, &f.host.cfg)
	must(t, err)
	if err := l.SaveRaftState(entriesOf(2, 2, minBlobBytes), logWorker); !errors.Is(err, os.ErrClosed) {
		t.Fatal(err)
	}
	must(t, l.groups[blobShard].close())
	f.reopen()
	f.save(3, 4, minBlobBytes)
	f.removeTo(3)
	f.check(3)
	f.removeTo(4)
	f.check(2)
}

func TestDamagedBlobIsAnError(t *testing.T) {
	f := newBlobFixture(t, formats.Cluster)
	f.save(1, 1, minBlobBytes)
	path, log := f.files()[0], &Log{First: 1, Last: 1, host: f.host, shard: blobShard}
	f.config.Identity.Started = true
	for name, damage := range map[string]func() error{
		"changed": func() error { return os.WriteFile(path, make([]byte, minBlobBytes), 0o600) },
		"cut":     func() error { return os.WriteFile(path, f.want[0].Cmd[1:], 0o600) },
		"missing": func() error { return os.Remove(path) },
	} {
		must(t, damage())
		err := log.Scan(1, 1, func(uint64, []byte) error { return nil })
		if err == nil || !strings.Contains(err.Error(), path) || !strings.Contains(err.Error(), datadir.LossAdvice) {
			t.Errorf("%s: got %v, want an error with the file and advice", name, err)
		}
	}
}

func TestNoBlobsWhileAReleaseMayOpenTheLog(t *testing.T) {
	f := newBlobFixture(t, formats.ClusterGroups)
	f.save(1, 1, minBlobBytes)
	f.check(0)
}
