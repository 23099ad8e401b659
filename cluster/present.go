package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/peer"
)

// absence is a member that does not take a raft connection, and why.
type absence struct {
	member Member
	reason error
}

// String names the member for people who look for it.
func (a absence) String() string {
	return fmt.Sprintf("%s=%s (%s)", a.member.Name, strings.Join(a.member.PeerURLs, ","), shortReason(a.reason))
}

// shortReason leaves out of a connection's error what is said beside it.
func shortReason(err error) string {
	var number syscall.Errno
	var timeout net.Error
	switch {
	case errors.As(err, &number):
		return number.Error()
	case errors.As(err, &timeout) && timeout.Timeout():
		return "no answer"
	}
	return err.Error()
}

// absent asks other members for a raft connection and returns those that give none.
func (n *Node) absent(ctx context.Context, others []Member) []absence {
	reasons := make([]error, len(others))
	var wg sync.WaitGroup
	for i, m := range others {
		wg.Go(func() { reasons[i] = n.transport.Probe(ctx, m.ID) })
	}
	wg.Wait()
	var out []absence
	for i, m := range others {
		if reasons[i] != nil {
			out = append(out, absence{m, reasons[i]})
		}
	}
	slices.SortFunc(out, func(a, b absence) int { return strings.Compare(a.member.Name, b.member.Name) })
	return out
}

// otherMembers lists the other members as far as this one knows them. One that joins
// knows those it was told of until it has the table. All have a name.
func (n *Node) otherMembers() []Member {
	var out []Member
	if len(n.id.Contacts) > 0 && !n.life.Reached(lifecycle.Serving) {
		for _, c := range n.id.Contacts {
			out = append(out, Member{ID: c.ID, Name: c.Name, PeerURLs: c.PeerURLs})
		}
	} else {
		out = n.meta.members()
	}
	kept := out[:0]
	for _, m := range out {
		if m.ID != n.id.MemberID {
			m.Name = n.nameOf(m.ID)
			kept = append(kept, m)
		}
	}
	return kept
}

// nameOf returns what a member is called: by itself, or in the initial cluster
// until it has started, or else its id.
func (n *Node) nameOf(member uint64) string {
	if m, ok := n.meta.member(member); ok && m.Name != "" {
		return m.Name
	}
	for _, known := range [][]identityMember{n.id.Contacts, n.id.Members} {
		for _, m := range known {
			if m.ID == member && m.Name != "" {
				return m.Name
			}
		}
	}
	return peer.Target(member)
}
