package v3group

import (
	"errors"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/flat"
)

// shortDisk lacks so many bytes.
type shortDisk int64

func (shortDisk) Low() bool                      { return true }
func (d shortDisk) Free() (free, lowWater int64) { return 0, int64(d) }

func TestLogSaysWhenOnlyCompactHelps(t *testing.T) {
	m, err := Open(store.Options{Dir: t.TempDir(), MemoryBytes: 32 << 20})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Close() })
	put, remove := &pb.PutRequest{Key: []byte("k"), Value: make([]byte, 10_000)}, &pb.DeleteRangeRequest{Key: []byte("k")}
	for i, step := range []struct {
		op       any
		lacks    shortDisk
		all, say bool
	}{
		{op: put, lacks: 1, all: true}, // live keys fill the disk
		{op: remove, lacks: 5000, all: true, say: true},
		{op: remove, lacks: 5000},               // the member compacts by itself
		{op: remove, lacks: 1 << 20, all: true}, // other files fill the disk
		{op: &pb.CompactionRequest{Revision: 3}, lacks: 1, all: true},
	} {
		if _, err := m.ApplyEntry(uint64(i+1), []flat.Command{{Op: step.op}}, nil); err != nil {
			t.Fatal(err)
		}
		var log strings.Builder
		s := Group{Store: m.Store, adviceLog: zerolog.New(&log), cfg: Config{Disk: step.lacks, Retention: Retention{All: step.all}}}
		err := s.admit(put)
		if !errors.Is(err, rpctypes.ErrGRPCNoSpace) || strings.Contains(log.String(), "etcdctl compact") != step.say {
			t.Errorf("step %d: %v", i, err)
		}
	}
}
