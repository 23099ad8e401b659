package grpcserver

import "time"

// A grpc-go client measures the bandwidth of its connection: when data arrive it sends a ping, unless it
// awaits the response to one. With small messages that doubles the server's writes, which are most of what
// an event costs. So that response is delayed, and the client sends no further ping meanwhile. Clients set no
// time limit on it. Other pings are acknowledged at once.
//
// The client takes the delay for the round trip, and sizes its flow-control window by it. That matters only when much
// data flows, and then the response goes first. The client's estimate soon forgets a long delay, except among its first
// samples, which it averages. So the first responses wait only for the next write, as TCP's own acknowledgements do.
// Later responses let short writes pass.

// bandwidthAck is the frame that acknowledges that ping.
const bandwidthAck = "\x00\x00\x08\x06\x01\x00\x00\x00\x00" + "\x02\x04\x10\x10\x09\x0e\x07\x07"

const (
	averagedPings = 10 // see bdp_estimator.go of grpc-go
	firstAckDelay = 200 * time.Millisecond
	ackDelay      = 10 * time.Second
	passBytes     = 8 << 10 // may pass a response; a window grows only after five times as much
	joinAckBytes  = 4 << 10 // a longer write is not copied to join the response
)

// delayedAck is a connection's state of that response. conn.writeMu guards it.
//
// Invariant: while a response is owed, the bytes written end with a whole frame. grpc-go splits a frame only
// when its buffer is full, and the rest of such a frame may be a user's value that looks like the response.
type delayedAck struct {
	owed     bool
	midFrame bool // the last write may have ended within a frame
	pings    int
	mayPass  int // bytes
	timer    *time.Timer
}

// holdAckLocked begins the delay of a response.
func (c *conn) holdAckLocked() {
	a, delay := &c.ack, firstAckDelay
	if a.pings++; a.pings > averagedPings {
		a.mayPass, delay = passBytes, ackDelay
	}
	if a.owed = true; a.timer == nil {
		a.timer = time.AfterFunc(delay, func() { _, _ = c.Write(nil) }) // Write closes a broken connection
	} else {
		a.timer.Reset(delay)
	}
}

// dropAck stops the timer, which would keep a closed connection in memory.
func (c *conn) dropAck() {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	if c.ack.owed {
		c.ack.timer.Stop()
	}
}

// writeLocked writes p, after the response that is owed if that is due. It holds p back if it is such a response.
// An empty p makes the response due.
func (c *conn) writeLocked(p []byte) (int, error) {
	a := &c.ack
	isAck := !a.midFrame && string(p) == bandwidthAck
	if len(p) > 0 {
		a.midFrame = len(p) >= c.server.writeBytes
	}
	switch {
	case isAck && !a.owed:
		c.holdAckLocked()
		return len(p), nil
	case a.owed && !a.midFrame && len(p) > 0 && len(p) <= a.mayPass:
		a.mayPass -= len(p)
	case a.owed:
		a.owed = false
		a.timer.Stop()
		if len(p) <= joinAckBytes {
			n, err := c.Conn.Write(append([]byte(bandwidthAck), p...))
			return max(n-len(bandwidthAck), 0), err
		}
		if _, err := c.Conn.Write([]byte(bandwidthAck)); err != nil {
			return 0, err
		}
	case len(p) == 0:
		return 0, nil
	}
	return c.Conn.Write(p)
}
