package longpoll

import (
	"net"
	"strconv"
	"time"
)

// batchBytes is about how much is written at once.
const batchBytes = 64 << 10

// copiedBytes is the longest event that is copied, so that a small one is
// written together with what stands around it.
const copiedBytes = 16 << 10

// state is how a watch goes on after what has been gathered is written.
type state uint8

const (
	waits state = iota // for its watcher to wake it
	more               // there may be more at once
	over               // the answer is complete
)

// deliver sends what the watcher has, using b.
func (c *conn) deliver(b *buffer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.watcher != nil && !c.slow {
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
		c.abandonLocked()
	case rest != nil:
		c.slow = true
		c.watcher.LetGo()
		c.lot.running.Add(1)
		go c.writeSlowly(rest, b.event, next)
	default:
		c.goOnLocked(next)
	}
}

// goOnLocked is called when what was gathered is written.
func (c *conn) goOnLocked(next state) {
	switch next {
	case waits:
	case more:
		c.Wake() // after the others
	case over:
		c.answeredLocked()
	}
}

// gatherLocked adds the events that are there to b.
func (c *conn) gatherLocked(b *buffer) state {
	for len(b.b) < batchBytes {
		e, err := c.watcher.Poll(c)
		switch {
		case err != nil:
			c.lot.logFailure(err)
			if c.chunked {
				b.b = append(b.b, lastChunk...)
			}
			return over
		case e == nil:
			return waits
		}
		next := more
		if !c.stream {
			next = over
		}
		if c.addEvent(b, e.Encoded(c.lot.config.Encode), next); next == over || b.event != nil {
			return next
		}
	}
	return more
}

var (
	lastChunk = []byte("0\r\n\r\n")
	lastLines = []byte("\r\n0\r\n\r\n") // both
)

// addEvent adds an event to b, as a chunk unless the client is too old for
// those, and the end of the answer if that is next.
func (c *conn) addEvent(b *buffer, event []byte, next state) {
	var tail []byte
	if c.chunked {
		b.b = strconv.AppendUint(b.b, uint64(len(event)), 16)
		b.b = append(b.b, lineEnd...)
		tail = lineEnd
		if next == over {
			tail = lastLines
		}
	}
	if len(event) > copiedBytes {
		b.event, b.tail = event, tail
		return
	}
	b.b = append(b.b, event...)
	b.b = append(b.b, tail...)
}

// writeSlowly writes rest, some of which may be the end of event, to a client that does not read
// fast enough, and goes on until it has caught up. The client has some time for
// each batch, but once the hub has given it up no more than for one, and less when
// too much is kept for such clients. Nothing but the batch is kept for it.
func (c *conn) writeSlowly(rest net.Buffers, event []byte, next state) {
	defer c.lot.running.Done()
	ended := c.watcher.Ended() // nobody changes c.watcher while c.slow
	var b buffer
	for givenUp := false; ; givenUp = isClosed(ended) {
		if !givenUp {
			_ = c.net.SetWriteDeadline(time.Now().Add(c.lot.config.WriteTimeout))
		}
		kept := c.lot.stalled.keep(c.net, rest, event)
		_, err := rest.WriteTo(c.net)
		c.lot.stalled.release(kept)
		b.reset()
		if next = c.caughtUp(&b, next, err); b.isEmpty() {
			return
		}
		parts := b.parts()
		rest, event = parts[:], b.event
	}
}

// caughtUp is called by writeSlowly when it has written what it had. If b is
// still empty then, writeSlowly has done its work.
func (c *conn) caughtUp(b *buffer, next state, err error) state {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.recoverLocked()
	if err != nil {
		c.abandonLocked()
		return over
	}
	if next != over {
		next = c.gatherLocked(b)
	}
	if b.isEmpty() {
		c.slow = false
		_ = c.net.SetWriteDeadline(time.Time{})
		c.goOnLocked(next)
	} else {
		c.watcher.LetGo()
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
