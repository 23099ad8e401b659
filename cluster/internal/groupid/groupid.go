// Package groupid names the raft groups of a cluster. They are a list: the meta group, the key groups
// of the tree, and the groups that the cluster has gained since its bootstrap, one of each kind.
//
// Only this package knows how shard ids are handed out. They are stored on disk.
package groupid

import "strconv"

// Kind says which state machine a group runs.
type Kind string

// The kinds. They are stored, and part of the names of directories.
const (
	MetaKind Kind = "meta"
	TreeKind Kind = "tree" // a key group of the v2 API
	V3Kind   Kind = "flat" // the key space of the v3 API, and the only added group
)

// MaxKeyGroups is the number of shard ids that are kept for the tree.
const MaxKeyGroups = 64

// Shard ids are Dragonboat's names for groups.
const (
	MetaShard       = 1
	firstKeyShard   = 2
	firstAddedShard = firstKeyShard + MaxKeyGroups
)

// Entry identifies one group.
type Entry struct {
	Kind  Kind   `json:"kind"`
	Shard uint64 `json:"shard"`
}

// Meta returns the meta group.
func Meta() Entry { return Entry{MetaKind, MetaShard} }

// Key returns the key group with a number.
func Key(number int) Entry { return Entry{TreeKind, firstKeyShard + uint64(number)} }

// Added returns a group that is added after so many earlier ones.
func Added(kind Kind, earlier int) Entry { return Entry{kind, firstAddedShard + uint64(earlier)} }

// Bootstrapped lists the groups with which a cluster is bootstrapped.
func Bootstrapped(keyGroups int) []Entry {
	list := []Entry{Meta()}
	for number := range keyGroups {
		list = append(list, Key(number))
	}
	return list
}

// Number identifies a group that has a store, on the peer port and in the identity. Key groups count
// from 0, and added groups from MaxKeyGroups.
func (e Entry) Number() int { return int(e.Shard) - firstKeyShard }

// Name returns the group's name in messages, metrics and paths: the number of a key group, and
// otherwise its kind.
func (e Entry) Name() string {
	if e.Kind == TreeKind {
		return strconv.Itoa(e.Number())
	}
	return string(e.Kind)
}

// Label is Name for the log fields in which a key group is a number.
func (e Entry) Label() any {
	if e.Kind == TreeKind {
		return e.Number()
	}
	return e.Name()
}
