package grpcserver

import (
	"errors"

	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/internal/route"
)

// This file is how a call gets its turns from the pacer, and gives them back.

// poolFor returns the pool for a message of size bytes. A large message of a call that stays open waits for its turn.
func (c *Call) poolFor(size int) (mem.BufferPool, error) {
	if size < minPaced || c.Route.Waits == route.Never {
		c.ReleaseTurn()
		return &c.conn.unsent, nil
	}
	c.largest = max(c.largest, size)
	if t := c.reserved; t != nil && t.weight >= c.conn.server.pacer.weigh(size) {
		c.reserved = nil
		return t, nil
	}
	c.ReleaseTurn()
	return c.awaitTurn(size)
}

func (c *Call) awaitTurn(size int) (*turn, error) {
	t, err := c.conn.server.pacer.await(c.ctx, &c.conn.unsent, &c.paced, size)
	return t, status.FromContextError(err).Err()
}

// ReserveTurn waits for the turn of the next message, which is presumed to be as large as the largest so far. A sender
// calls it before it reads that message from the store, because the pacer cannot count what a sender holds while it waits.
// The sender must then send or call ReleaseTurn before it waits for other streams. The error is a gRPC status.
func (c *Call) ReserveTurn() (err error) {
	if c.largest > 0 {
		c.reserved, err = c.awaitTurn(c.largest)
	}
	return err
}

// ReleaseTurn ends a reservation that no message has used.
func (c *Call) ReleaseTurn() {
	if c.reserved != nil {
		c.reserved.cancel()
		c.reserved = nil
	}
}

// abandonTurnsIfReset is called when the handler has returned. If the stream was reset or its connection closed during a
// send, grpc-go may have dropped the message without returning its buffer (docs/internals/libraries.md §7).
//
// A stream that was ended for a stall keeps its turns. Its status queues behind its messages, which still take memory.
func (c *Call) abandonTurnsIfReset() {
	stalled := errors.Is(c.Outcome(nil), errStalled)
	if c.ServerStream.Context().Err() != nil && !stalled {
		c.conn.server.pacer.abandon(&c.conn.unsent, &c.paced)
	}
}
