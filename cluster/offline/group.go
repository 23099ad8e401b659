package offline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/groupstore"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/internal/v2groups"
	"github.com/witan-kv/witan/cluster/internal/v3group"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/flat"
)

// group is the store and the log of a stopped replica of any kind.
type group struct {
	datadir.Replica
	store machine
	log   *raftlog.Log
	// committed is the store's Position before the tail of the log was applied.
	committed struct{ index, raftIndex uint64 }
}

// machine is a store of either kind, without a replica.
type machine interface {
	groupstore.Store
	Position() (index, raftIndex uint64)
	Replay(raftIndex uint64, entry []byte) error
	StartLineage(lineage string) error
	Flush() error
}

// tree is the store of a key group as a machine.
type tree struct{ *store.Store }

func (t tree) Replay(raftIndex uint64, entry []byte) error {
	commands, err := v2groups.DecodeEntry(entry)
	if err != nil {
		return fmt.Errorf("log entry %d: %w", raftIndex, err)
	}
	_, err = t.ApplyEntry(raftIndex, commands, nil)
	return err
}

// openGroup opens the store of a replica. The caller reads the log.
func openGroup(r datadir.Replica, o store.Options) (*group, error) {
	if r.Kind == groupid.TreeKind {
		st, err := store.Open(o)
		return &group{Replica: r, store: tree{st}}, err
	}
	if err := r.CheckKind(); err != nil {
		return nil, err
	}
	m, err := v3group.Open(o)
	return &group{Replica: r, store: m}, err
}

// verifyStore verifies the closed store of a replica, and its lineage.
func verifyStore(r datadir.Replica, o store.Options) (found store.Report, err error) {
	verify := store.Verify
	if r.Kind != groupid.TreeKind {
		if err := r.CheckKind(); err != nil {
			return found, fmt.Errorf("cluster: %w", err)
		}
		if _, err := os.Stat(o.Dir); !r.Started && errors.Is(err, fs.ErrNotExist) {
			return found, nil // the member stopped while it gained the group
		}
		verify = flat.Verify
	}
	known := len(r.Founders) > 0 // a standInIdentity does not know the lineage
	if found, err = verify(o); err == nil && known && found.Lineage != r.Lineage && found.RaftIndex > 0 {
		err = fmt.Errorf("cluster: group %s: the store began as %q, the cluster as %q", r.Name(), found.Lineage, r.Lineage)
	}
	return found, err
}

// applyUpTo applies the log up to the raft index last, and flushes the store.
func (g *group) applyUpTo(ctx context.Context, last uint64) error {
	if g.store.Applied() < g.log.SnapshotApplied() { // the member stopped while it installed a snapshot
		if err := g.log.ReadSnapshot(func(r io.Reader) error { return g.store.Restore(r, ctx.Done()) }); err != nil {
			return err
		}
	}
	err := g.log.Scan(g.store.Applied()+1, last, func(index uint64, data []byte) error {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if g.store.Lineage() != g.Lineage {
			return raftgroup.ErrOtherLineage
		}
		return g.store.Replay(index, data)
	})
	if err != nil {
		return err
	}
	return g.store.Flush()
}
