// Package added describes the kinds of groups that a running cluster can gain.
//
// A kind brings its state machine and nothing else. The cluster adds one group of it when its version
// allows, and then treats that group like the others: every member runs a replica, and changes of
// members, health, rebuilding, verification and recovery cover it.
package added

import (
	"fmt"
	"io"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/catalog"
	"github.com/witan-kv/witan/cluster/internal/flatspace"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/stored"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/flat"
)

// Kinds lists the kinds of this build. Only tests change it, while no member runs.
var Kinds = []Kind{{
	Name: catalog.FlatKind, Since: formats.ClusterGroups, Verify: flat.Verify,
	Open: func(o store.Options) (Machine, error) { return flatspace.Open(o) },
}}

// Kind is one kind of group.
type Kind struct {
	// Name is made of small letters, because it is part of a directory's name.
	Name catalog.Kind
	// Since is the cluster version from which a cluster has the group. No release that supports this
	// version may lack the kind.
	Since int

	// Open and Verify are like store.Open and store.Verify.
	Open   func(store.Options) (Machine, error)
	Verify func(store.Options) (store.Report, error)
}

// Machine is the open store of an added group, with the rules of its commands. The methods that
// store.Store has too mean the same.
type Machine interface {
	raftgroup.Store
	Digest() (raftIndex, index, hash uint64)
	StartLineage(lineage string) error
	CheckSnapshot(r io.Reader) (applied uint64, err error)
	ClearCorrupt() error
	Close() error

	// NewGroup calls raftgroup.New, and keeps the proposer.
	NewGroup(raftgroup.Config) *raftgroup.Group
	// CheckEntry is proposal.CheckEntry.
	CheckEntry(entry []byte, member, bootCount uint64) error
	// Replay applies one log entry while no replica runs.
	Replay(raftIndex uint64, entry []byte) error
	// Empty reports whether a backup without this store loses nothing.
	Empty() bool
}

// Find returns the kind with a name. Its error wraps stored.ErrNotUnderstood.
func Find(name catalog.Kind) (Kind, error) {
	i := slices.IndexFunc(Kinds, func(k Kind) bool { return k.Name == name })
	if i < 0 {
		return Kind{}, stored.NotUnderstood(fmt.Errorf("the kind of group %q is unknown", name))
	}
	return Kinds[i], nil
}

// Names returns the names of all Kinds.
func Names() (names []catalog.Kind) {
	for _, k := range Kinds {
		names = append(names, k.Name)
	}
	return names
}
