package flat

import (
	"context"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/usage"
)

// ScanUsage passes the events and the keys that have scan.Prefix to scan. It reads no long values, and blocks
// no command. Only witan itself can call it.
func (s *Store) ScanUsage(ctx context.Context, scan *usage.Scan) error {
	v := view{ctx: ctx}
	if err := s.viewHistory(&v); err != nil {
		return err
	}
	defer v.Release()
	v.ScanOnce = true
	if scan.CoversAll() {
		scan.History(s.Stats().HistoryBytes)
	}
	if err := v.countChanges(scan); err != nil {
		return s.base.FailIfDamaged(err)
	}
	return s.base.FailIfDamaged(v.scan(recordsOf(keyrange.PrefixRequest([]byte(scan.Prefix))), v.head.Frontier, func(e entry) error {
		scan.Key(e.key, e.size)
		return nil
	}))
}

func (v *view) countChanges(scan *usage.Scan) error {
	if v.head.Events == 0 {
		return nil
	}
	_, err := v.eachRevision(max(int64(v.head.Oldest), v.head.compacted()), v.head.revision(), func(revision int64, record *historyRecord) (bool, error) {
		list, err := v.changes(uint64(revision), record)
		if err != nil {
			return false, err
		}
		return true, readChanges(list, func(_ mvccpb.Event_EventType, key string) error {
			if strings.HasPrefix(key, scan.Prefix) {
				scan.Change(key)
			}
			return v.abandoned()
		})
	})
	return err
}
