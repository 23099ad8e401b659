package cluster

import (
	"context"
	crand "crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/durable"
	"github.com/witan-kv/witan/store"
)

// goOnAlone does what --force-new-cluster asks for, once: a flag that stays in
// a unit file must not throw members out that were added since.
func (n *Node) goOnAlone(ctx context.Context) error {
	switch {
	case !n.cfg.ForceNewCluster:
		n.id.Forced = false // saved with the number of this start
		return nil
	case n.id != nil && n.id.Forced:
		n.log.Warn().Msg("--force-new-cluster was done at an earlier start and is not done again; remove the flag (a start without it makes it count again)")
		return nil
	}
	n.log.Warn().Msg("--force-new-cluster: this member goes on alone; all other members are removed for good")
	next, err := n.replay(ctx)
	if err != nil {
		return fmt.Errorf("cluster: --force-new-cluster: %w", err)
	}
	if err := next.SaveNext(n.cfg.DataDir); err != nil {
		return err
	}
	n.log.Warn().Strs("removed", targets(next.Removed)).Msg("--force-new-cluster: these members never come back")
	return n.completeAlone()
}

// completeAlone finishes what goOnAlone has decided, now or at an earlier
// start that was cut short.
func (n *Node) completeAlone() error {
	dir := n.cfg.DataDir
	next, err := datadir.LoadNextIdentity(dir)
	if err != nil || next == nil {
		return err
	}
	for g := range next.Groups {
		if err := reseed(storeOptions(&n.cfg, next, g), next.Seed); err != nil {
			return fmt.Errorf("cluster: --force-new-cluster: group %d: %w", g, err)
		}
	}
	if err := os.RemoveAll(datadir.RaftDir(dir)); err != nil {
		return fmt.Errorf("cluster: --force-new-cluster: %w", err)
	}
	if err := durable.Sync(dir); err != nil {
		return fmt.Errorf("cluster: --force-new-cluster: %w", err)
	}
	if err := os.Rename(filepath.Join(dir, datadir.NextIdentityFile), filepath.Join(dir, datadir.IdentityFile)); err != nil {
		return fmt.Errorf("cluster: --force-new-cluster: %w", err)
	}
	n.id = next
	return durable.Sync(dir)
}

func reseed(o store.Options, seed string) error {
	st, err := store.Open(o)
	if err != nil {
		return err
	}
	return errors.Join(st.Reseed(seed), st.Close())
}

// replay applies what is committed and not yet in the stores, out of reach of
// all other members, and returns the identity of this member alone.
func (n *Node) replay(ctx context.Context) (next *datadir.Identity, err error) {
	if n.id == nil || !n.id.Started {
		return nil, fmt.Errorf("%s holds no member that has been in a cluster; there is nothing to go on with", n.cfg.DataDir)
	}
	if _, err := os.Stat(datadir.RaftDir(n.cfg.DataDir)); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("the raft log in %s is gone, and nobody knows what of the data was agreed on; go on with another member's directory, or restore a backup", n.cfg.DataDir)
	}
	a, err := openAside(&n.cfg, n.id)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, a.close()) }()
	if err := a.start(); err != nil {
		return nil, fmt.Errorf("this directory cannot be gone on with: %w; choose another survivor, or restore a backup", err)
	}
	if err := a.applyCommitted(ctx); err != nil {
		return nil, err
	}
	return alone(n.id, a.meta.Table())
}

// alone returns the identity of a member that is its cluster's only one.
func alone(id *datadir.Identity, t membership.Table) (*datadir.Identity, error) {
	self, known := t.Members[id.MemberID]
	if !known || !self.Started() {
		return nil, errors.New("this member had not caught up with its cluster and does not have its data; choose another survivor")
	}
	if self.Leaving {
		return nil, errors.New("this member was being removed from its cluster; choose another survivor")
	}
	random := make([]byte, 16)
	if _, err := crand.Read(random); err != nil {
		return nil, err
	}
	removed := slices.Clone(t.Removed)
	for _, other := range slices.Sorted(maps.Keys(t.Members)) {
		if other != id.MemberID {
			removed = append(removed, other)
		}
	}
	next := *id
	next.Members = []datadir.Member{{ID: id.MemberID, Name: self.Name, PeerURLs: self.PeerURLs}}
	next.Removed, next.Seed = removed, hex.EncodeToString(random)
	next.Auth = t.Auth
	next.Started, next.Joined, next.Contacts, next.Forced = false, false, nil, true
	return &next, nil
}

func targets(ids []uint64) []string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = peer.Target(id)
	}
	return names
}
