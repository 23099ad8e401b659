package offline

import (
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/groupstore"
	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/store/backup"
	"github.com/witan-kv/witan/store/flat"
	"github.com/witan-kv/witan/store/timeindex"
)

// This file has what restores and recoveries do for the v3 key space of the v3 API.

// restoredV3 is the v3 group of a restored cluster.
var restoredV3 = groupid.Added(groupid.V3Kind, 0)

// inheritV3 makes an initial member's cluster begin with the v3 group, and with a version that allows it.
func inheritV3(id *datadir.Identity) {
	id.FirstVersion = firstVersion
	id.Require(id.FirstVersion)
	id.Inherited = []groupid.Kind{restoredV3.Kind}
	id.Added = []datadir.AddedGroup{{Entry: restoredV3, Founders: id.InitialMemberIDs()}}
}

// loadV3 puts the leases and v3 keys of a backup into a new store at the given revision.
func loadV3(ctx context.Context, stores *groupstore.Config, in source, revision uint64) (loader, error) {
	o := stores.Options(restoredV3)
	o.FirstIndex = revision
	l, err := flat.NewLoader(o)
	if err != nil {
		return nil, fmt.Errorf("cluster: restore: group %s: %w", restoredV3.Name(), err)
	}
	err = in.ReadFlat(l.AddLease, func(k *backup.FlatKey) error {
		if ctx.Err() != nil {
			return fmt.Errorf("cluster: restore: %w", context.Cause(ctx))
		}
		return l.AddKey(k)
	})
	if err != nil {
		return nil, errors.Join(err, l.Abort())
	}
	return l, nil
}

// v3Store is what a survey, a recovery and an export read of a flat.Store.
type v3Store interface {
	Stats() flat.Stats
	Times() (timeindex.History, error)
	Export() (*flat.Export, error)
	Events(flat.EventQuery) ([]*mvccpb.Event, int64, error)
}

// v3 returns the member's v3 group and its store, or nil if it has none.
func (m *member) v3() (*group, v3Store) {
	for _, g := range m.groups {
		if st, ok := g.store.(v3Store); ok {
			return g, st
		}
	}
	return nil, nil
}

// compareV3 adds the changes of the v3 key space to s.Missing and s.Undecided.
func (s *Survivor) compareV3(all []*Survivor) error {
	shard := restoredV3.Shard
	if err := s.findMissingV3(furthest(all, shard).open); err != nil {
		return err
	}
	g, _ := s.open.v3()
	if g == nil {
		return nil
	}
	seen := map[[3]uint64]bool{} // see findUndecided
	return g.log.Scan(firstUndecided(all, shard), g.log.Last, func(_ uint64, data []byte) error {
		commands, err := proposal.DecodeEntry(flat.Codec{}, data, nil)
		for _, c := range commands {
			if id := [3]uint64{c.Origin, c.Boot, c.Seq}; !seen[id] {
				seen[id] = true
				s.Undecided.addV3Op(c.Op)
			}
		}
		return err
	})
}

// findMissingV3 counts the events that ahead has and s lacks. A revision that ahead has compacted
// counts as one.
func (s *Survivor) findMissingV3(ahead *member) error {
	_, best := ahead.v3()
	if best == nil {
		return nil
	}
	stats := best.Stats()
	q := flat.EventQuery{Key: []byte{0}, RangeEnd: []byte{0}, From: max(stats.Compacted, 1)}
	if g, _ := s.open.v3(); g != nil { // otherwise the directory has yet to gain the group
		q.From = int64(s.open.sharedIndex(g, ahead)) + 1
	}
	for q.From <= stats.Revision {
		events, next, err := best.Events(q)
		if errors.Is(err, rpctypes.ErrGRPCCompacted) {
			s.Missing.Count += uint64(stats.Compacted - q.From)
			next, err = stats.Compacted, nil
		}
		if err != nil {
			return err
		}
		for _, e := range events {
			s.Missing.addV3(e.Kv.Key)
		}
		q.From = next
	}
	return nil
}

// addV3 counts a change of a v3 key. The mark tells it from a key of the tree, which begins with a slash.
func (c *Changes) addV3(key []byte) { c.add(fmt.Sprintf("v3:%.200s", key)) }

// addV3Op counts the changes of keys and leases that an operation of a flat.Command may make.
func (c *Changes) addV3Op(op any) {
	switch op := op.(type) {
	case *pb.PutRequest:
		c.addV3(op.Key)
	case *pb.DeleteRangeRequest:
		c.addV3(op.Key)
	case *pb.LeaseGrantRequest, *pb.LeaseRevokeRequest:
		c.Count++
	case *pb.TxnRequest:
		for _, branch := range [][]*pb.RequestOp{op.Success, op.Failure} {
			for _, inner := range branch {
				switch r := inner.Request.(type) {
				case *pb.RequestOp_RequestPut:
					c.addV3Op(r.RequestPut)
				case *pb.RequestOp_RequestDeleteRange:
					c.addV3Op(r.RequestDeleteRange)
				case *pb.RequestOp_RequestTxn:
					c.addV3Op(r.RequestTxn)
				}
			}
		}
	}
}
