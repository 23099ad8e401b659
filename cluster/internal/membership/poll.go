package membership

import (
	"context"
	"encoding/json"
	"iter"
	"sync"

	"github.com/witan-kv/witan/cluster/internal/replica"
)

// Poll asks members at once what they say on a subject, and yields their responses as they come. This member's
// response is own. A member is left out if it is silent until ctx ends, or if its release does not know the subject.
func Poll[R any](ctx context.Context, m *Manager, members []uint64, subject string, own R) iter.Seq2[uint64, R] {
	type result struct {
		member   uint64
		response R
		ok       bool
	}
	return func(yield func(uint64, R) bool) {
		var asking sync.WaitGroup
		defer asking.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		results := make(chan result, len(members))
		for _, id := range members {
			if id == m.Identity.MemberID {
				results <- result{id, own, true}
				continue
			}
			asking.Go(func() {
				r := result{member: id}
				body, err := m.Transport.Poll(ctx, id, subject)
				r.ok = err == nil && json.Unmarshal(body, &r.response) == nil
				results <- r
			})
		}
		for range members {
			if r := <-results; r.ok && !yield(r.member, r.response) {
				return
			}
		}
	}
}

// LogEndsSubject is the subject of the poll to which members respond with LogEnds. It is part of the peer protocol.
const LogEndsSubject = "log-ends"

// LogEnds has the index of the last saved entry of each of a member's replicas, by shard.
type LogEnds map[uint64]uint64

// LogEndsOf returns the LogEnds of running replicas. It waits for no disk.
func LogEndsOf(replicas ...*replica.Replica) LogEnds {
	ends := LogEnds{}
	for _, r := range replicas {
		saved, _ := r.Host.Position(r.Shard)
		ends[r.Shard] = saved.Last
	}
	return ends
}
