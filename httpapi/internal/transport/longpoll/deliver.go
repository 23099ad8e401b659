package longpoll

import (
	"net"
	"strconv"
	"time"
)

// batchBytes is the approximate size of one write.
const batchBytes = 64 << 10

// maxCopiedBytes is the largest event that is copied into the buffer, so that it is sent in one
// write with its framing.
const maxCopiedBytes = 16 << 10

// watchState is the state of a watch once the gathered events are written.
type watchState uint8

const (
	stateWaiting watchState = iota // the watcher will call Wake
	stateMore                      // more events may be available now
	stateLagging                   // the next events are far back in the history
	stateDone                      // the response is complete
)

// deliver sends the available events, with b as scratch space. Only with history does it read for a
// watcher that lags; otherwise it leaves that to the backlog.
func (c *conn) deliver(b *buffer, history bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.watcher != nil && !c.blocked {
		b.reset()
		c.sendLocked(b, history)
	}
}

// deliverLocked is the first delivery of a watch, after the content of b. A long poll looks into the
// history at once, because it mostly finds its one event there.
func (c *conn) deliverLocked(b *buffer) { c.sendLocked(b, !c.stream) }

// sendLocked sends the content of b and then the available events. It never waits for the
// client: if the socket is full, writeBlocking takes over.
func (c *conn) sendLocked(b *buffer, history bool) {
	defer c.recoverLocked()
	next := c.gatherLocked(b, history)
	rest, err := b.tryWrite(c)
	switch {
	case err != nil:
		c.abortLocked()
	case rest != nil:
		c.blocked = true
		c.watcher.DropBuffered()
		c.pool.running.Add(1)
		go c.writeBlocking(rest, b.event, next)
	default:
		c.continueLocked(next)
	}
}

// continueLocked acts on the state of the watch after a complete write.
func (c *conn) continueLocked(next watchState) {
	switch next {
	case stateWaiting:
	case stateMore:
		c.Wake() // requeue behind the other connections
	case stateLagging:
		c.deferLocked()
	case stateDone:
		c.finishLocked()
	}
}

// gatherLocked appends available events to b, up to about batchBytes. See deliver for history.
func (c *conn) gatherLocked(b *buffer, history bool) watchState {
	for len(b.b) < batchBytes {
		if !history && c.watcher.Lagging() {
			return stateLagging
		}
		e, err := c.watcher.Poll(c)
		switch {
		case err != nil:
			c.pool.logFailure(err)
			if c.chunked {
				b.b = append(b.b, lastChunk...)
			}
			return stateDone
		case e == nil:
			return stateWaiting
		}
		next := stateMore
		if !c.stream {
			next = stateDone
		}
		if c.addEvent(b, e.Encoded(c.pool.config.Encode), next); next == stateDone || b.event != nil {
			return next
		}
	}
	return stateMore
}

var (
	lastChunk           = []byte("0\r\n\r\n")
	lineEndAndLastChunk = []byte("\r\n0\r\n\r\n")
)

// addEvent appends an event to b, as a chunk unless the client uses HTTP/1.0. If next is stateDone,
// it appends the last chunk too.
func (c *conn) addEvent(b *buffer, event []byte, next watchState) {
	c.sampled.AddBytes(len(event))
	var tail []byte
	if c.chunked {
		b.b = strconv.AppendUint(b.b, uint64(len(event)), 16)
		b.b = append(b.b, lineEnd...)
		tail = lineEnd
		if next == stateDone {
			tail = lineEndAndLastChunk
		}
	}
	if len(event) > maxCopiedBytes {
		b.event, b.tail = event, tail
		return
	}
	b.b = append(b.b, event...)
	b.b = append(b.b, tail...)
}

// writeBlocking serves a slow client on a goroutine of its own, until the client has caught up. It
// first writes rest, which may point into the shared slice event.
//
// Only the current batch is held in memory. Each batch gets WriteTimeout, but the deadline is no
// longer extended once the hub has dropped the watcher, and stalledWrites may shorten it.
func (c *conn) writeBlocking(rest net.Buffers, event []byte, next watchState) {
	defer c.pool.running.Done()
	ended := c.watcher.Ended() // c.watcher does not change while c.blocked
	var b buffer
	for dropped := false; ; dropped = isClosed(ended) {
		if !dropped {
			_ = c.net.SetWriteDeadline(time.Now().Add(c.pool.config.WriteTimeout))
		}
		kept := c.pool.stalled.add(c.net, rest, event)
		_, err := rest.WriteTo(c.net)
		c.pool.stalled.release(kept)
		b.reset()
		if next = c.nextBatch(&b, next, err); b.isEmpty() {
			return
		}
		parts := b.parts()
		rest, event = parts[:], b.event
	}
}

// nextBatch handles the result of a blocking write and gathers more events into b. If b stays
// empty, writeBlocking must return.
func (c *conn) nextBatch(b *buffer, next watchState, err error) watchState {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.recoverLocked()
	if err != nil {
		c.abortLocked()
		return stateDone
	}
	if next != stateDone {
		next = c.gatherLocked(b, false)
	}
	if b.isEmpty() {
		c.blocked = false
		_ = c.net.SetWriteDeadline(time.Time{})
		c.continueLocked(next)
	} else {
		c.watcher.DropBuffered()
	}
	return next
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
