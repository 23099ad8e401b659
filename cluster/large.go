package cluster

import (
	"context"

	"github.com/witan-kv/witan/store"
)

// Large commands go apart from the others. Raft's log takes one write after the other, and so does the
// store: sixty-four values of 1 MiB at once would have every small write behind them wait for
// seconds. So at most largeInFlight bytes of them are on their way in a group; what is more waits here, where it
// holds up nobody, and neither has a number yet, which the store would have to remember those after it for.
const (
	largeCommand  = 16 << 10 // bytes from which on a command is large
	largeInFlight = 1 << 20
	largeToken    = 64 << 10 // bytes that one token stands for
	batchOpBytes  = 512      // what the work of one operation of a store.OpBatch counts as
)

// large lets large commands through.
type large struct {
	tokens chan struct{} // has one for each largeToken bytes on their way
	turn   chan struct{} // held by the one who takes tokens, so that the largest gets its own in time
}

func newLarge() large {
	return large{tokens: make(chan struct{}, largeInFlight/largeToken), turn: make(chan struct{}, 1)}
}

// commandBytes is about how long a command is in the log. A store.OpBatch always counts
// as large, because a short one can be much work for the store.
func commandBytes(cmd *store.Command) int {
	if cmd.Op != store.OpBatch {
		return len(cmd.Value) + len(cmd.PrevValue)
	}
	size := largeCommand
	for i := range cmd.Batch {
		size += batchOpBytes + len(cmd.Batch[i].Key.String()) + commandBytes(&cmd.Batch[i])
	}
	return size
}

// takeTurn waits until a command may go, and returns what to call when it has its answer. Only
// a large one has to wait, at most g.timeout.
func (g *group) takeTurn(ctx context.Context, cmd *store.Command) (release func(), err error) {
	size := commandBytes(cmd)
	if size < largeCommand {
		return func() {}, nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, g.timeout, ErrTimeout)
	defer cancel()
	if err := g.take(ctx, g.large.turn); err != nil {
		return nil, err
	}
	defer func() { <-g.large.turn }()
	taken := 0
	release = func() {
		for range taken {
			<-g.large.tokens
		}
	}
	for need := min((size+largeToken-1)/largeToken, cap(g.large.tokens)); taken < need; taken++ {
		if err := g.take(ctx, g.large.tokens); err != nil {
			release()
			return nil, err
		}
	}
	// The store takes them in faster than it writes them. When too much is pending it lets nobody in.
	if err := g.st.Calm(ctx); err != nil {
		release()
		return nil, err
	}
	return release, nil
}

// take fills one place of a channel.
func (g *group) take(ctx context.Context, places chan struct{}) error {
	if ctx.Err() != nil { // whether or not there is a place
		return context.Cause(ctx)
	}
	select {
	case places <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-g.stopped:
		return ErrStopped
	}
}
