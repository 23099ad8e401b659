package membership

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/peer"
)

// maxAnnounced limits Directory.announced. It is above the size of any real cluster.
const maxAnnounced = 100

// Directory knows the addresses and names of the other members, and decides which of them may
// exchange raft messages with this one. It is safe for concurrent use.
//
// The local table is not enough for this, because it may be stale. A member that joined or moved
// while this one was down may now lead the meta group, and only that member can update the table
// (Raft §4.1). So the Directory also uses the contacts that this member received when it joined, and
// the URLs that members announce when they connect.
type Directory struct {
	id          *datadir.Identity
	state       *State
	life        *lifecycle.State
	published   atomic.Bool
	bootstrapID atomic.Uint64 // from the identity or another member; see BootstrapID
	promised    atomic.Int64  // the cluster version that the data directory requires

	mu        sync.Mutex          // lock order: mu, then State.mu
	announced map[uint64][]string // peer URLs by member
}

// NewDirectory returns the directory of the member with the given identity.
func NewDirectory(id *datadir.Identity, state *State, life *lifecycle.State) *Directory {
	d := &Directory{id: id, state: state, life: life, announced: map[uint64][]string{}}
	d.published.Store(id.Published)
	d.bootstrapID.Store(id.BootstrapID)
	d.promised.Store(int64(id.Required()))
	return d
}

// Published reports whether Manager.Publish has ever succeeded with this data directory.
func (d *Directory) Published() bool { return d.published.Load() }

// Addresses returns the peer URLs at which to try a member, with the announced ones last. It returns
// nil for a removed member.
func (d *Directory) Addresses(member uint64) []string {
	if d.state.removed(member) {
		return nil
	}
	var urls []string
	if r, ok := d.state.Record(member); ok {
		urls = slices.Clone(r.PeerURLs)
	} else if c, ok := findMember(d.id.Contacts, member); ok {
		urls = slices.Clone(c.PeerURLs)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, u := range d.announced[member] {
		if !slices.Contains(urls, u) {
			urls = append(urls, u)
		}
	}
	return urls
}

// Announce records the peer URLs that a member sent when it connected. It ignores an invalid list.
func (d *Directory) Announce(member uint64, urls []string) {
	if _, err := ParsePeerURLs(urls); err != nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if !has(d.announced, member) && len(d.announced) >= maxAnnounced {
		for other := range d.announced {
			delete(d.announced, other) // it announces itself again with its next connection
			break
		}
	}
	d.announced[member] = urls
}

// Announced returns the peer URLs that a member sent when it last connected, or nil.
func (d *Directory) Announced(member uint64) []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.announced[member]
}

// forgetRemoved drops the announced URLs of removed members.
func (d *Directory) forgetRemoved() {
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.announced, func(member uint64, _ []string) bool { return d.state.removed(member) })
}

// Admit returns nil if raft messages may be exchanged with a member that presents c.
//
// A member in the table must prove the instance number of its own data directory. An unknown
// member, which may have joined while this one was down, must prove that it knows this member's
// number; only members can read that from the table. No proof is possible if the other member has
// never started, or if this member's number is not in the table yet. The claim is then trusted.
// In any case the member's binary must support the cluster's version, and pass peer.CheckRelease.
func (d *Directory) Admit(member uint64, c *peer.Claim) error {
	// This comes first: the table says nothing about a member of another bootstrap, which must not be
	// told that it was removed or has the wrong data.
	if err := d.checkBootstrap(member, c.Founding); err != nil {
		return err
	}
	if d.state.removed(member) {
		if d.state.replaced(member) {
			return fmt.Errorf("%w: %x", peer.ErrReplaced, member)
		}
		return fmt.Errorf("%w: %x", peer.ErrExpelled, member)
	}
	r, known := d.state.Record(member)
	_, isContact := findMember(d.id.Contacts, member)
	switch {
	case r.Instance != 0 && !c.RunsFrom(r.Instance):
		return fmt.Errorf("%w: %w", peer.ErrForeignData, ErrOtherInstance)
	case c.Boots < r.Boots:
		return fmt.Errorf("%w: %w", peer.ErrForeignData, ErrRolledBack)
	case !known && !isContact && (d.published.Load() || d.id.Joined) && !c.Knows(d.id.Instance):
		return fmt.Errorf("cluster: %x is not a member of this cluster", member)
	case (!known || r.IsLearner && c.Votes) && d.isOnlyVoter() && c.Knows(d.id.Instance):
		return ErrStranger
	case r.Instance != 0: // it has proved that it runs from a directory of this bootstrap
		d.LearnBootstrapID(c.Founding)
	}
	if err := d.state.checkSupport(c.Release.Supported); err != nil || !known {
		return err
	}
	return d.checkPromise(&r, c.Release.Supported)
}

// ErrStranger refuses a member that has joined, or was promoted, without the knowledge of the only voter.
var ErrStranger = errors.New("cluster: this member is the only voter, and has not added or promoted the caller; if that lasts, its data directory is an old copy")

// Votes reports whether the table lists this member, and not as a learner.
func (d *Directory) Votes() bool {
	self, known := d.state.Record(d.id.MemberID)
	return known && !self.IsLearner
}

func (d *Directory) isOnlyVoter() bool {
	d.state.mu.RLock()
	defer d.state.mu.RUnlock()
	for id, r := range d.state.table.Members {
		if id != d.id.MemberID && !r.IsLearner {
			return false
		}
	}
	return has(d.state.table.Members, d.id.MemberID)
}

// Instance returns the instance number of a member's data directory, or 0 if it is unknown.
func (d *Directory) Instance(member uint64) uint64 {
	r, _ := d.state.Record(member)
	return r.Instance
}

// Others lists the other members, each named as by NameOf. A member that has joined uses its
// contacts until its table is as new, and so has the member itself.
func (d *Directory) Others() []peer.Member {
	var out []peer.Member
	if self, _ := d.state.Record(d.id.MemberID); self.Instance == 0 && len(d.id.Contacts) > 0 && !d.life.Reached(lifecycle.Serving) {
		for _, c := range d.id.Contacts {
			out = append(out, peer.Member{ID: c.ID, Name: c.Name, PeerURLs: c.PeerURLs})
		}
	} else {
		out = d.state.PeerMembers()
	}
	kept := out[:0]
	for _, m := range out {
		if m.ID != d.id.MemberID {
			m.Name = d.NameOf(m.ID)
			kept = append(kept, m)
		}
	}
	return kept
}

// OtherIDs lists the ids of the other members in the table.
func (d *Directory) OtherIDs() []uint64 {
	var ids []uint64
	for _, m := range d.state.Members() {
		if m.ID != d.id.MemberID {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// OtherVoterIDs is OtherIDs without the learners.
func (d *Directory) OtherVoterIDs() []uint64 {
	return slices.DeleteFunc(d.OtherIDs(), d.state.IsLearner)
}

// NameOf returns a name for a member in the log: the name that it has published, or else the one in
// this member's identity, or else its id.
func (d *Directory) NameOf(member uint64) string {
	r, _ := d.state.Record(member)
	contact, _ := findMember(d.id.Contacts, member)
	founder, _ := findMember(d.id.Members, member)
	return cmp.Or(r.Name, contact.Name, founder.Name, peer.Target(member))
}

func findMember(members []datadir.Member, id uint64) (datadir.Member, bool) {
	for _, m := range members {
		if m.ID == id {
			return m, true
		}
	}
	return datadir.Member{}, false
}
