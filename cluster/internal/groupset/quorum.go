package groupset

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// CutOff returns a channel that is closed if the member is cut off, or else when it comes to be. It is cut off
// while it knows no leader, reaches no majority of the voters, and has applied the log that it started with. An
// election or a slow link is not enough, because a majority responds then.
func (s *Set) CutOff() <-chan struct{} { return *s.cutOff.Load() }

// setCutOff is called by one goroutine at a time.
func (s *Set) setCutOff(now bool) {
	current := *s.cutOff.Load()
	select {
	case <-current:
		if !now {
			s.cutOff.Store(new(make(chan struct{})))
		}
	default:
		if now {
			close(current)
		}
	}
}

// watchQuorum keeps CutOff up to date until ctx ends. The answer must be ready before a client asks: a probe can
// take longer than etcdctl waits for its login.
func (s *Set) watchQuorum(ctx context.Context) {
	defer s.setCutOff(false)
	for ctx.Err() == nil {
		leader, _, changed := s.Meta.Leader()
		unchanged, cancel := context.WithCancel(ctx)
		var probing sync.WaitGroup
		if leader == 0 {
			probing.Go(func() { s.probeVoters(unchanged) })
		} else {
			s.setCutOff(false)
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
		cancel()
		probing.Wait()
	}
}

// probeVoters decides again and again whether the member is cut off, until ctx ends. The first verdict is due five
// election timeouts after a partition. By default, losing the leader takes up to 2.2 of them, and a probe takes 2.
func (s *Set) probeVoters(ctx context.Context) {
	for {
		select {
		case <-time.After(s.Meta.ElectionTimeout * 2 / 3):
		case <-ctx.Done():
			return
		}
		if cutOff := s.Replayed() && !s.reachesMajority(ctx); ctx.Err() == nil {
			s.setCutOff(cutOff)
		}
	}
}

// reachesMajority reports whether most voters of the meta group respond. It is true while they are unknown.
func (s *Set) reachesMajority(ctx context.Context) bool {
	voters := s.Meta.Voters()
	var reached atomic.Int64
	var wg sync.WaitGroup
	for _, voter := range voters {
		wg.Go(func() {
			if voter == s.Meta.Self || s.responds(ctx, voter) {
				reached.Add(1)
			}
		})
	}
	wg.Wait()
	return len(voters) == 0 || int(reached.Load()) > len(voters)/2
}

// responds asks a member. A full link may be too slow for its answer, so its other messages count too.
func (s *Set) responds(ctx context.Context, member uint64) bool {
	transport := s.Members.Transport
	before := transport.TrafficWith(member).ReceivedBytes
	err := transport.Check(ctx, member)
	timeout, ok := errors.AsType[net.Error](err)
	return err == nil || ok && timeout.Timeout() && transport.TrafficWith(member).ReceivedBytes > before
}
