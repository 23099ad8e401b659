package peer

import "time"

// The end of a connection is news that no timeout has to wait for. It tells a follower that its leader may have
// crashed, and it tells a request that its message may have been lost. This file passes both on.

// Unreachable reports whether the member's lanes are broken and a new connection has failed. Err alone is not enough:
// just after a start, or after one connection has closed, the link is about to work.
func (l Link) Unreachable() bool { return l.Err != nil && l.DialErr != nil }

// Gone reports whether the member has no connection to this member and accepts none, as when its process has ended.
// A member that is slow, frozen or silently cut off keeps its connections, so it is not gone. The kind of error does
// not matter, because a proxy accepts a connection and then closes it.
func (l Link) Gone() bool { return l.Unreachable() && !l.Inbound }

// Departed tells one goroutine that the last connection from some member has ended.
func (t *Transport) Departed() <-chan struct{} { return t.departed }

// Redial opens the closed lanes to a member at once, in the background, so that Link soon has new evidence.
// One dial would not do: Linux can drop a SYN that arrives while a listener closes, and repeats it only after a second.
func (t *Transport) Redial(member uint64) {
	r := t.remote(member)
	for l := range lanes {
		r.startDial(l)
	}
}

// Reconnected returns a channel that is closed when a member is connected again after messages to or from it may have
// been lost. Call it before you send. It fires at most once per redialPause, so a message that itself breaks the
// connection is not repeated without a pause.
func (t *Transport) Reconnected(member uint64) <-chan struct{} {
	r := t.remote(member)
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.recovery.done
}

// recovery tracks the breaks of the connections with one member, in both directions. remote.mu guards it.
type recovery struct {
	broken bool          // a connection has ended or failed since the last one was made
	due    time.Time     // when done was last closed, or will next be
	done   chan struct{} // closed and replaced after a break
}

// inboundEnded records the end of a connection on which the member has sent raft messages.
func (r *remote) inboundEnded() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.recovery.broken = true
}

// connectedLocked records a new connection in either direction.
func (r *remote) connectedLocked() {
	if !r.recovery.broken {
		return
	}
	r.recovery.broken = false
	clear(r.failed[:]) // or a lane that has just failed would drop what is sent again
	now := time.Now()
	if r.recovery.due.After(now) {
		return
	}
	delay := max(redialPause-now.Sub(r.recovery.due), 0)
	r.recovery.due = now.Add(delay)
	time.AfterFunc(delay, r.announceRecovery)
}

func (r *remote) announceRecovery() {
	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.recovery.done)
	r.recovery.done = make(chan struct{})
}
