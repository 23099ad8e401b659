package proposal

import (
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/peer"
)

// A follower posts its entries to the leader, who proposes them like its own. So no entry waits for
// the follower's disk, and all entries reach the log in the order in which the leader got them. The
// group clock relies on that order: an entry that overtook waiting advances would lose their time.

// The kinds of posts. The numbers are part of the peer protocol.
const (
	postEntry    = 1 // auth version + 1 or 0, entry
	postOverdue  = 2 // the same, for renewals whose proposer has waited in vain for its own replica
	postOutcome  = 3 // boot count, number of the command, raft index, outcome
	postPeriodic = 4 // like postEntry, for renewals that the leader may merge; from formats.ClusterForget on
)

// Renewals tells a Proposer which commands extend a lease or a TTL. They pass other writes, and the
// leader reports their outcomes to a proposer whose replica lags.
type Renewals[C, R any] interface {
	Renews(cmd C) bool
	// Encode returns nil for an outcome that the proposer should await from its own replica.
	Encode(outcome R) []byte
	Decode(b []byte) (R, error)
}

// Auth gives the version of a member's users and roles. See authlease.Lease.
type Auth interface {
	LocalVersion() (version uint64, current bool)
	CurrentVersion(context.Context) (uint64, error)
}

// post sends the entry of b to the leader, or merges it if this member leads. It returns false if the caller must hand
// the entry to raft, as for a leader that takes no posts.
func (p *Proposer[C, R]) post(leader uint64, b *bundle[R], permitted uint64) bool {
	r := p.replica
	if leader == r.Self {
		return p.merges(b) && p.merge(b.entry.bytes)
	}
	post, kind := r.Post, byte(postEntry)
	switch {
	case !p.renews(b):
		post = r.PostBulk
	case p.merges(b):
		kind = postPeriodic
	case b.attempts > 0:
		kind = postOverdue
	}
	return post(leader, r.Shard, binary.AppendUvarint([]byte{kind}, permitted), b.entry.bytes)
}

var errPost = errors.New("cluster: a member has posted a malformed message")

// Receive handles a post of another member's Proposer without blocking. check is CheckEntry for that
// member.
func (p *Proposer[C, R]) Receive(member uint64, post []byte, check func(entry []byte) error) error {
	if len(post) > 0 && post[0] == postOutcome {
		return p.receiveOutcome(post[1:])
	}
	if len(post) == 0 || post[0] != postEntry && post[0] != postOverdue && post[0] != postPeriodic {
		return errPost
	}
	permitted, n := binary.Uvarint(post[1:])
	if n <= 0 || 1+n == len(post) {
		return errPost
	}
	entry := post[1+n:]
	if err := check(entry); errors.Is(err, peer.ErrRelayed) {
		return nil
	} else if err != nil {
		return err
	}
	if post[0] == postOverdue {
		p.mu.Lock()
		p.lagging[member] = time.Now()
		p.mu.Unlock()
	}
	p.admit(entry, permitted, post[0] == postPeriodic)
	return nil
}

// admit proposes another member's entry, unless the users and roles have changed since that member
// permitted it. The member sends again what is dropped here.
func (p *Proposer[C, R]) admit(entry []byte, permitted uint64, periodic bool) {
	if permitted == 0 {
		p.submitPosted(entry, periodic)
		return
	}
	submit := func(version uint64) {
		if version < permitted {
			p.submitPosted(entry, periodic)
		}
	}
	if version, current := p.auth.LocalVersion(); current {
		submit(version)
		return
	}
	go func() {
		if version, err := p.auth.CurrentVersion(context.Background()); err == nil {
			submit(version)
		}
	}()
}

func (p *Proposer[C, R]) submitPosted(entry []byte, periodic bool) {
	if !periodic || !p.merge(entry) {
		_, _ = p.submit(entry)
	}
}

// report posts the outcomes of renewals to the members that have lately been overdue.
func (p *Proposer[C, R]) report(commands []C, results []R, raftIndex uint64) {
	r, lagging := p.replica, p.laggingMembers()
	for i := range commands {
		e, _ := p.codec.Envelope(&commands[i])
		if p.renewals == nil || !p.renewals.Renews(commands[i]) || !slices.Contains(lagging, e.Origin) {
			continue
		}
		if outcome := p.renewals.Encode(results[i]); outcome != nil {
			head := []byte{postOutcome}
			for _, n := range [...]uint64{e.Boot, e.Seq, raftIndex} {
				head = binary.AppendUvarint(head, n)
			}
			r.Post(e.Origin, r.Shard, head, outcome)
		}
	}
}

// laggingMembers also forgets the members that have not been overdue for a request's time-out.
func (p *Proposer[C, R]) laggingMembers() []uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.lagging, func(_ uint64, since time.Time) bool { return time.Since(since) > p.replica.Timeout })
	return slices.Collect(maps.Keys(p.lagging))
}

// receiveOutcome responds to the caller of a renewal that the leader has applied.
func (p *Proposer[C, R]) receiveOutcome(b []byte) error {
	var boot, seq, raftIndex uint64
	for _, field := range [...]*uint64{&boot, &seq, &raftIndex} {
		var n int
		if *field, n = binary.Uvarint(b); n <= 0 || p.renewals == nil {
			return errPost
		}
		b = b[n:]
	}
	outcome, err := p.renewals.Decode(b)
	if err != nil {
		return errors.Join(errPost, err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if prop := p.pending[seq]; prop != nil && boot == p.bootCount && p.renews(prop.bundle) {
		p.completeLocked(prop, Result[R]{Outcome: outcome, RaftIndex: raftIndex, FromLeader: true})
	}
	return nil
}
