package startup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
)

var errMajoritySetBack = errors.New("cluster: a majority of the members was set back to older data directories and has gone on, " +
	"so this directory may hold the only copy of acknowledged writes; keep it, and see WitanDataDiffers in docs/alerts.md; " +
	"to go on with the majority's data, " + datadir.RejoinAdvice)

// hearing is what the other members say about this one at one time. Its methods are pure functions.
type hearing struct {
	self   uint64
	voters []uint64 // nil while they are not known
	words  []word
}

// word is the response of one member.
type word struct {
	member           uint64 // who has responded, which need not be who was asked
	err              error  // of a handshake; nil if the two admit each other
	inSync, disputed bool   // see peer.Info
}

// hear asks all other members.
func (s *starter) hear(ctx context.Context) *hearing {
	h := &hearing{self: s.id.MemberID}
	if s.Groups.Replayed() { // until then the voters are those of the past
		h.voters = s.Members.MetaGroup.Voters()
	}
	others := s.Members.Directory.Others()
	h.words = make([]word, len(others))
	var wg sync.WaitGroup
	for i, m := range others {
		wg.Go(func() { h.words[i] = s.ask(ctx, m.ID) })
	}
	wg.Wait()
	return h
}

// ask makes the handshake last, so that a member which was in sync judges by a current table.
func (s *starter) ask(ctx context.Context, member uint64) word {
	d := s.describe(ctx, member)
	w := word{member: member}
	if err := s.Members.Transport.Probe(ctx, member); err != nil {
		w.err = fmt.Errorf("cluster: refused where member %x should be: %w", member, err)
	}
	if verdict, ok := errors.AsType[*peer.VerdictError](w.err); ok {
		w.member = verdict.By
	}
	if d.Member == w.member {
		w.inSync = d.InSync
		w.disputed = d.Disputed
	}
	if len(s.Members.Directory.Addresses(member)) == 0 { // it was removed meanwhile, so a refusal may be our own
		w.err = membership.ErrMemberRemoved
	}
	return w
}

// describe returns the zero Description if no member responds at the addresses of the given one.
func (s *starter) describe(ctx context.Context, member uint64) (described peer.Description) {
	for _, u := range s.Members.Directory.Addresses(member) {
		ctx, cancel := context.WithTimeout(ctx, max(time.Second, s.cfg.ElectionTimeout))
		d, err := s.Members.Transport.Describe(ctx, member, u)
		cancel()
		if err == nil {
			described = d
		}
		if d.Member == member {
			break
		}
	}
	return described
}

// count returns how many of the other voters say something. A voter that responds at several addresses counts once.
func (h *hearing) count(says func(word) bool) (n int) {
	for _, voter := range h.voters {
		if slices.ContainsFunc(h.words, func(w word) bool { return w.member == voter && says(w) }) {
			n++
		}
	}
	return n
}

func (h *hearing) isQuorum(votes int) bool { return votes > len(h.voters)/2 }

func (h *hearing) ownVote() int {
	if slices.Contains(h.voters, h.self) {
		return 1
	}
	return 0
}

// unfit returns why the data directory must stay out for good, or nil. That takes a quorum of voters which
// call it old, or which serve although it knows newer directories of theirs.
func (h *hearing) unfit() error {
	isOld := func(w word) bool { return isAny(w.err, membership.ErrRolledBack, membership.ErrOtherInstance) } // only our own refusals wrap these
	callsOld := func(w word) bool { return errors.Is(w.err, peer.ErrForeignData) && !isOld(w) }
	switch {
	case h.isQuorum(h.count(callsOld)):
		return h.words[slices.IndexFunc(h.words, callsOld)].err
	case h.isQuorum(h.count(func(w word) bool { return callsOld(w) || isOld(w) && w.inSync })):
		return errMajoritySetBack
	}
	return nil
}

// removal returns the refusal that says that the member was removed, or nil. It must come from a quorum, from all
// other voters, or from a member that follows a leader, and no quorum may contradict it.
func (h *hearing) removal() error {
	if h.isQuorum(h.ownVote() + h.count(func(w word) bool { return w.err == nil })) {
		return nil
	}
	votes := h.count(func(w word) bool { return errors.Is(w.err, peer.ErrExpelled) })
	enough := h.isQuorum(votes) || votes > 0 && votes+h.ownVote() == len(h.voters)
	for _, reason := range []error{peer.ErrReplaced, peer.ErrExpelled} { // the more exact first
		for _, w := range h.words {
			if errors.Is(w.err, reason) && (enough || w.inSync) {
				return w.err
			}
		}
	}
	return nil
}

// vouched reports whether the member has a quorum with voters that admit it, and not just because they are behind:
// they follow a leader, or are called old too, and so were set back with it.
func (h *hearing) vouched() bool {
	return h.isQuorum(h.ownVote() + h.count(func(w word) bool { return w.err == nil && (w.inSync || w.disputed) }))
}
