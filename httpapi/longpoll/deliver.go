package longpoll

import (
	"net"
	"strconv"
	"time"
)

// batchBytes is about how much is written at once.
const batchBytes = 64 << 10

// maxCopiedBytes is the longest event that is copied, so that a small one is
// written together with what stands around it.
const maxCopiedBytes = 16 << 10

// watchState is how a watch goes on after what has been gathered is written.
type watchState uint8

const (
	stateWaiting watchState = iota // for its watcher to wake it
	stateMore                      // there may be more at once
	stateDone                      // the answer is complete
)

// deliver sends what the watcher has, using b.
func (c *conn) deliver(b *buffer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.watcher != nil && !c.blocked {
		b.reset()
		c.deliverLocked(b)
	}
}

// deliverLocked sends b and then what the watcher has. It does not wait for
// the client.
func (c *conn) deliverLocked(b *buffer) {
	defer c.recoverLocked()
	next := c.gatherLocked(b)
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

// continueLocked is called when what was gathered is written.
func (c *conn) continueLocked(next watchState) {
	switch next {
	case stateWaiting:
	case stateMore:
		c.Wake() // after the others
	case stateDone:
		c.finishLocked()
	}
}

// gatherLocked adds the events that are there to b.
func (c *conn) gatherLocked(b *buffer) watchState {
	for len(b.b) < batchBytes {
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
	lineEndAndLastChunk = []byte("\r\n0\r\n\r\n") // both
)

// addEvent adds an event to b, as a chunk unless the client is too old for
// those, and the end of the answer if that is next.
func (c *conn) addEvent(b *buffer, event []byte, next watchState) {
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

// writeBlocking writes rest, some of which may be the end of event, to a client that does not read
// fast enough, and goes on until it has caught up. The client has some time for
// each batch, but once the hub has given it up no more than for one, and less when
// too much is kept for such clients. Nothing but the batch is kept for it.
func (c *conn) writeBlocking(rest net.Buffers, event []byte, next watchState) {
	defer c.pool.running.Done()
	ended := c.watcher.Ended() // nobody changes c.watcher while c.slow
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

// nextBatch is called by writeSlowly when it has written what it had. If b is
// still empty then, writeSlowly has done its work.
func (c *conn) nextBatch(b *buffer, next watchState, err error) watchState {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.recoverLocked()
	if err != nil {
		c.abortLocked()
		return stateDone
	}
	if next != stateDone {
		next = c.gatherLocked(b)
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
