package proposal

import (
	"context"
	"encoding/binary"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/replica"
)

// A command may wait for seconds before an attempt. So each attempt first drops the commands whose
// callers have left or have lost their permission: they must not take effect behind later writes.

// checkPermits fails the proposals of b that are no longer permitted. It returns 1 + the version of the
// users and roles that permit the others, or 0 if none needs a permission.
func (p *Proposer[C, R]) checkPermits(ctx context.Context, b *bundle[R]) (permitted uint64, _ error) {
	if !slices.ContainsFunc(b.unsettled, func(prop *proposal[R]) bool { return prop.permit != nil }) {
		return 0, nil
	}
	version, current := p.auth.LocalVersion()
	if !current {
		ctx, cancel := context.WithDeadlineCause(ctx, b.deadline, replica.ErrTimeout)
		defer cancel()
		var err error
		if version, err = p.auth.CurrentVersion(ctx); err != nil {
			return 0, err
		}
	}
	for _, prop := range b.unsettled {
		if prop.permit == nil {
			continue
		}
		err := prop.permit()
		if err == nil {
			continue
		}
		if b.attempts > 0 {
			err = replica.ErrTimeout // an earlier attempt may be in the log
		}
		p.mu.Lock()
		p.failLocked(prop, err)
		p.mu.Unlock()
	}
	return version + 1, nil
}

// prune removes from the entry of b the commands that nobody waits for, and reports whether any remain.
func (p *Proposer[C, R]) prune(b *bundle[R]) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	settled := func(prop *proposal[R]) bool { return prop.abandoned || p.pending[prop.seq] != prop }
	if b.unanswered == 0 || !slices.ContainsFunc(b.unsettled, settled) {
		return b.unanswered > 0
	}
	var unsettled []*proposal[R]
	rest, kept := b.entry.bytes, b.entry.bytes[:0]
	for _, prop := range b.unsettled {
		size, n := binary.Uvarint(rest)
		command := rest[:n+int(size)]
		rest = rest[len(command):]
		if !settled(prop) {
			unsettled, kept = append(unsettled, prop), append(kept, command...)
		} else if p.pending[prop.seq] == prop {
			p.respondLocked(prop)
		}
	}
	b.unsettled, b.entry.bytes = unsettled, kept
	return len(unsettled) > 0
}
