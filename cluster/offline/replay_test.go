package offline

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/envelope"
	"github.com/witan-kv/witan/store/flat"
)

func emptyReplayState(t *testing.T, v3 bool) *replayState {
	t.Helper()
	s := &replayState{dir: t.TempDir()}
	st, err := s.open(&Config{MemoryLimit: 64 << 20}, archive.Store{V3: v3, Groups: 1})
	if err != nil {
		t.Fatal(err)
	}
	s.stores = append(s.stores, st)
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func withLength(command []byte) []byte {
	return append(binary.AppendUvarint(nil, uint64(len(command))), command...)
}

func TestReplayChecksHashesAndListsNoDuplicate(t *testing.T) {
	t.Parallel()
	s := emptyReplayState(t, false)
	set := store.Command{Op: store.OpSet, Key: store.ParseKey("/k"), Origin: 1, Boot: 1, Seq: 1}
	changes := 0
	err := s.Apply(&archive.Record{RaftIndex: 1, Hash: 1, Entry: bytes.Repeat(withLength(set.Encode()), 2)}, "/", func(archive.Change) { changes++ })
	if changes != 1 || !errors.Is(err, archive.ErrDamaged) {
		t.Errorf("%d changes, %v", changes, err)
	}
}

// The result of a large revision has no events.
func TestChangesOfALargeRevision(t *testing.T) {
	t.Parallel()
	const keys = 3000
	var entry []byte
	add := func(op any) {
		entry = append(entry, withLength(flat.Codec{}.Append(nil, flat.Command{Op: op}, envelope.ID{}))...)
	}
	for i := range keys {
		add(&pb.PutRequest{Key: fmt.Appendf(nil, "a%02000d", i)})
	}
	add(&pb.PutRequest{Key: []byte("b")})
	add(&pb.DeleteRangeRequest{Key: []byte("a"), RangeEnd: []byte("c")})
	got := map[string]int{}
	err := emptyReplayState(t, true).stores[0].replayChanges(1, entry, "a", func(c archive.Change) { got[c.Action]++ })
	if err != nil || !maps.Equal(got, map[string]int{"put": keys, "delete": keys}) {
		t.Errorf("%v, %v", got, err)
	}
}
