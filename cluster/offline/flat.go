package offline

import (
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cluster/internal/catalog"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupstore"
	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/store/backup"
	"github.com/witan-kv/witan/store/flat"
)

// This file has what restores and recoveries do for the flat key space of the v3 API.

// restoredFlat is the flat group of a restored cluster.
var restoredFlat = catalog.Added(catalog.FlatKind, 0)

// inheritFlat makes a founder's cluster begin with the flat group, and with a version that allows it.
func inheritFlat(id *datadir.Identity, version int) {
	id.FirstVersion = version
	id.Require(id.FirstVersion)
	id.Inherited = []catalog.Kind{restoredFlat.Kind}
	id.Added = []datadir.AddedGroup{{Entry: restoredFlat, Founders: id.FounderIDs()}}
}

// loadFlat puts the leases and flat keys of a backup into a new store at the given revision.
func loadFlat(ctx context.Context, stores *groupstore.Config, in source, revision uint64) (loader, error) {
	o := stores.Options(restoredFlat)
	o.FirstIndex = revision
	l, err := flat.NewLoader(o)
	if err != nil {
		return nil, fmt.Errorf("cluster: restore: group %s: %w", restoredFlat.Name(), err)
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

// flatStore is what a survey and a recovery read of a flat.Store.
type flatStore interface {
	Applied() uint64
	Stats() flat.Stats
	Events(flat.EventQuery) ([]*mvccpb.Event, int64, error)
}

// flat returns the member's flat group and its store, or nil if it has none.
func (m *member) flat() (*group, flatStore) {
	for _, g := range m.groups {
		if st, ok := g.store.(flatStore); ok {
			return g, st
		}
	}
	return nil, nil
}

// compareFlat adds the changes of the flat key space to s.Missing and s.Undecided.
func (s *Survivor) compareFlat(all []*Survivor) error {
	var best flatStore
	for _, other := range all {
		if _, st := other.open.flat(); st != nil && (best == nil || st.Applied() > best.Applied()) {
			best = st
		}
	}
	if best == nil {
		return nil
	}
	if err := s.findMissingFlat(best); err != nil {
		return err
	}
	g, _ := s.open.flat()
	if g == nil {
		return nil
	}
	seen := map[[3]uint64]bool{} // see findUndecided
	return g.log.Scan(best.Applied()+1, g.log.Last, func(_ uint64, data []byte) error {
		commands, err := proposal.DecodeEntry(flat.Codec{}, data, nil)
		for _, c := range commands {
			if id := [3]uint64{c.Origin, c.Boot, c.Seq}; !seen[id] {
				seen[id] = true
				s.Undecided.addFlatOp(c.Op)
			}
		}
		return err
	})
}

// findMissingFlat counts the events that best has and s lacks. A revision that best has compacted
// counts as one.
func (s *Survivor) findMissingFlat(best flatStore) error {
	stats := best.Stats()
	q := flat.EventQuery{Key: []byte{0}, RangeEnd: []byte{0}, From: s.Revision + 1}
	if s.Revision == 0 {
		q.From = max(stats.Compacted, 1) // the directory has yet to gain the group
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
			s.Missing.addFlat(e.Kv.Key)
		}
		q.From = next
	}
	return nil
}

// addFlat counts a change of a flat key. The mark tells it from a key of the tree, which begins with a slash.
func (c *Changes) addFlat(key []byte) { c.add(fmt.Sprintf("v3:%.200s", key)) }

// addFlatOp counts the changes of keys and leases that an operation of a flat.Command may make.
func (c *Changes) addFlatOp(op any) {
	switch op := op.(type) {
	case *pb.PutRequest:
		c.addFlat(op.Key)
	case *pb.DeleteRangeRequest:
		c.addFlat(op.Key)
	case *pb.LeaseGrantRequest, *pb.LeaseRevokeRequest:
		c.Count++
	case *pb.TxnRequest:
		for _, branch := range [][]*pb.RequestOp{op.Success, op.Failure} {
			for _, inner := range branch {
				switch r := inner.Request.(type) {
				case *pb.RequestOp_RequestPut:
					c.addFlatOp(r.RequestPut)
				case *pb.RequestOp_RequestDeleteRange:
					c.addFlatOp(r.RequestDeleteRange)
				case *pb.RequestOp_RequestTxn:
					c.addFlatOp(r.RequestTxn)
				}
			}
		}
	}
}
