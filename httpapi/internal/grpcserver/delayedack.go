package grpcserver

import "time"

// A grpc-go client measures the bandwidth of its connection: when data arrive it sends a ping, unless it
// awaits the response to one. With small messages that doubles the server's writes, which are most of what
// an event costs. So that response waits for the next write, as TCP's own acknowledgements do. Clients set
// no time limit on it, and when data flow there is no wait. Other pings are acknowledged at once.

// bandwidthAck is the frame that acknowledges that ping.
const bandwidthAck = "\x00\x00\x08\x06\x01\x00\x00\x00\x00" + "\x02\x04\x10\x10\x09\x0e\x07\x07"

const (
	ackDelay     = 200 * time.Millisecond
	joinAckBytes = 4 << 10 // a longer write is not copied to join the response
)

// delayedAck is a connection's state of that response. conn.writeMu guards it.
type delayedAck struct {
	owed  bool
	timer *time.Timer
}

// writeLocked writes p after the response that is owed, or holds p back if it is such a response.
func (c *conn) writeLocked(p []byte) (int, error) {
	a := &c.ack
	switch {
	case !a.owed && string(p) == bandwidthAck:
		if a.owed = true; a.timer == nil {
			a.timer = time.AfterFunc(ackDelay, func() { _, _ = c.Write(nil) }) // Write closes a broken connection
		} else {
			a.timer.Reset(ackDelay)
		}
		return len(p), nil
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
