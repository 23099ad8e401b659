package budget

import (
	"cmp"
	"context"
	"time"
)

// A fleet that reads at once needs more memory than the budget has, so its reads take turns. A read usually learns
// its size only as it goes. If it waited at that point, reads that each hold a part of what they need would wait for each
// other forever. So a read that is refused gives up everything, waits in a line for what it asked for, and starts again.

// level is how far a Take may fill the budget, in 32nds. Reads stop short of anyRequest, because a long line of them
// would otherwise leave nothing for writes and for their responses.
type level int64

const (
	overtakingRead level = 16 // a new read while others wait; it cannot starve them, nor can a huge one block it
	newRead        level = 20 // any other new read, and the first in line
	admittedRead   level = 22 // one that has waited, and turns out to be larger
	overdueRead    level = 23 // the first in a line that has stood still for courtesy
	anyRequest     level = 24
)

// courtesy is how long the line stands still before its first read may use most of what reads leave to others.
// Otherwise it would be rejected although memory is free, if long-lived holders such as watches have the rest.
const courtesy = time.Second

// Read calls read, which reserves the memory of a response with Take. If read fails after a Take was refused, Read
// closes the share, waits in line for the bytes that were refused, and calls read again with those set aside for it.
// If the line stands still for [Patience], it returns read's error. On return, the share holds what read has taken.
//
// So read must change nothing, and must not have begun its response when a Take is refused. It must release its view of
// the store, its slots and its values before it returns an error. The share must be empty at first.
func (s *Share) Read(ctx context.Context, read func() error) error {
	if s.budget == nil {
		return read()
	}
	s.level = newRead
	s.isLarge = false
	defer s.endRead()
	var size int64
	for {
		s.refused = 0
		err := read()
		if err == nil || s.refused == 0 {
			return err
		}
		// A read that has outgrown the reserve did not lack memory there, so it asks for the same as before.
		if outgrown := s.inReserve && s.isLarge; !outgrown {
			// Doubling keeps the number of attempts small for a read that grows in many steps.
			size = max(s.refused, min(2*s.setAside, s.pool().limit/2))
		}
		s.endRead()
		s.Close()
		if !s.waitInLine(ctx, size) {
			return cmp.Or(ctx.Err(), err)
		}
	}
}

// waitInLine waits until size bytes are set aside for the share, and reports whether they are.
func (s *Share) waitInLine(ctx context.Context, size int64) bool {
	if !s.isLarge && size <= maxSmallMemory {
		if s.waitAsSmall(ctx, size) {
			return true
		}
		// Clients that do not read may hold the reserve while the line of large reads still moves.
		if ctx.Err() != nil || s.budget.reads.Len() == 0 {
			return false
		}
	}
	return s.budget.reads.Wait(ctx, func(still time.Duration) bool { return s.admit(size, still) })
}

// AskFor makes Read wait for size bytes instead of those that were refused. It is for a read that has gone on
// after the refusal, to learn its whole size.
func (s *Share) AskFor(size int) { s.refused = int64(size) }

// Await reserves n bytes for a response whose size is known in advance, and waits in line for them as Read does.
func (s *Share) Await(ctx context.Context, n int) error { return s.AwaitFor(ctx, n, n) }

// AwaitFor is Await with the arguments of TakeFor.
func (s *Share) AwaitFor(ctx context.Context, n, response int) error {
	return s.Read(ctx, func() error {
		if !s.TakeFor(n, response) {
			return ErrExhausted
		}
		return nil
	})
}

// admit sets size bytes aside for the first read in line, and reports whether they were available.
func (s *Share) admit(size int64, still time.Duration) bool {
	toBegin, toGrow := newRead, admittedRead
	if still >= courtesy {
		toBegin, toGrow = overdueRead, overdueRead
	}
	if !s.budget.take(size, s.own(), s.budget.ceiling(toBegin, size)) {
		return false
	}
	s.setAside = size
	s.level = toGrow
	return true
}

// endRead releases what was set aside and is not used.
func (s *Share) endRead() {
	if unused := s.setAside - s.held; unused > 0 {
		s.pool().release(unused)
	}
	s.setAside = 0
	s.level = 0
	s.leaveReserve()
}

// takeLevel returns the level for a Take at this moment.
func (s *Share) takeLevel() level {
	if s.level == newRead && s.budget.reads.Len()+s.budget.reserve.reads.Len() > 0 {
		return overtakingRead
	}
	return cmp.Or(s.level, anyRequest)
}

// ceiling returns how many bytes may be in use once a share has size bytes. At most an eighth of the budget counts
// towards the level, so that the levels limit crowds, and not the size of a single read.
func (b *Budget) ceiling(l level, size int64) int64 {
	uncounted := max(size-b.limit/8, 0)
	return min(b.limit-b.limit/32*int64(32-l)+uncounted, b.limit-b.limit/4)
}
