package store

import (
	"cmp"
	"context"
	"fmt"

	"github.com/witan-kv/witan/internal/usage"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/treekey"
	"github.com/witan-kv/witan/store/internal/wire"
)

// ScanUsage passes the events and the nodes at and below scan.Prefix to scan, hidden nodes too. It does not
// block Apply. Only witan itself can call it.
func (s *Store) ScanUsage(ctx context.Context, scan *usage.Scan) error {
	v, err := s.historyView()
	if err != nil {
		return err
	}
	defer v.Release()
	v.ScanOnce = true
	dir := ParseKey(scan.Prefix)
	if err = v.countChanges(ctx, dir, scan); err == nil {
		err = v.countNodes(ctx, dir, scan)
	}
	if err == nil && scan.CoversAll() {
		err = s.countHistory(ctx, scan)
	}
	return cmp.Or(s.failIfDamaged(err), ctx.Err())
}

func (s *Store) countHistory(ctx context.Context, scan *usage.Scan) error {
	sizes, err := s.base.Measure(ctx.Done())
	scan.History(sizes.History)
	return cmp.Or(ctx.Err(), err)
}

func (v *view) countChanges(ctx context.Context, dir Key, scan *usage.Scan) error {
	var failed error
	err := v.History(v.head.HistoryStart(), v.head.Frontier, func(_ uint64, value string) bool {
		var ref eventRef
		if ref, failed = decodeEventRef(value); failed == nil && dir.Contains(ref.key) {
			scan.Change(ref.key.path)
		}
		return failed == nil && ctx.Err() == nil
	})
	return cmp.Or(err, failed)
}

// countNodes reads each key range of the subtree once; see treekey.DescendantRange. A listing would
// start a scan for each directory.
func (v *view) countNodes(ctx context.Context, dir Key, scan *usage.Scan) (err error) {
	if !dir.IsRoot() {
		r, found, err := v.record(dir, v.head.Frontier)
		if found && !r.dir {
			scan.Key(dir.path, len(r.value))
		}
		if !r.dir {
			return err
		}
	}
	var failed error
	count := func(key string, version mvcc.Version) bool {
		path, ok := treekey.ParseNode(key)
		switch r, err := decodeRecord(version.Value, version.Index); {
		case err != nil || !ok:
			failed = fmt.Errorf("store: read node: %w", wire.ErrMalformed)
		case r.dir:
			scan.Directory(path)
		default:
			scan.Key(path, len(r.value))
		}
		return failed == nil && ctx.Err() == nil
	}
	for next, _ := treekey.ChildRange(dir.path); next != "" && err == nil && ctx.Err() == nil; {
		length := treekey.ParentLength(next)
		from, to := treekey.DescendantRange(dir.path, length)
		if err = v.scanVisible(from, to, v.head.Frontier, count); err != nil || failed != nil {
			return cmp.Or(err, failed)
		}
		next, err = v.nextRange(dir, length+1)
	}
	return err
}
