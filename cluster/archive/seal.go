package archive

import "time"

// openChain is a chain that this process writes.
type openChain struct {
	tap  *Tap
	feed Feed

	// Only the rounds use these.
	next        Name      // of the piece that is being filled
	pending     batch     // its records
	confirmed   time.Time // all that was committed before it has been collected
	collectedAt time.Time // next.To by the monotonic clock
	sealedAt    time.Time

	// Guarded by Writer.mu.
	base      Name // the newest that is saved; its Seq is 0 if there is none
	basePiece Name // the piece during which it was pinned
	pinnedAt  time.Time
	checked   uint64    // the last piece that checkFiles has looked for in its present pass
	safe, end time.Time // of the saved pieces; they count once there is a base
}

// sealedPiece waits to be saved.
type sealedPiece struct {
	batch
	name      Name
	chain     *openChain
	confirmed time.Time
	saved     chan struct{}
}

// isCurrent reports whether the member has applied each record since the last round within MaxLag of its commit.
func (c *openChain) isCurrent(check quorumCheck) bool {
	return check.ok && !c.next.Behind && check.ended.Sub(c.confirmed) <= MaxLag
}

// collect moves the Tap's records into the next piece, and returns the cause if the chain is broken.
// A piece that is not Behind begins and ends at moments at which the member was current.
func (w *Writer) collect(check quorumCheck) error {
	c := w.chain
	progress := c.feed.Sync()
	b, until, broken := c.tap.take()
	check.ok = check.ok && broken == nil
	if !c.isCurrent(check) && !c.next.Behind {
		w.seal()
		c.next.Behind = len(b.records) > 0 // if nothing has happened, the member has missed nothing
		if c.next.Behind {
			w.beginGap(c)
		}
	}
	if !check.ok && len(b.records) == 0 {
		return broken
	}
	earliest := c.next.To.Add(time.Nanosecond) // the clock may have been set back a little
	for _, r := range b.records {
		r.Time = laterOf(w.clock.at(r.Time), earliest)
		c.pending.records = append(c.pending.records, r)
	}
	c.pending.bytes += b.bytes
	c.pending.urgent = c.pending.urgent || b.urgent
	c.next.To = laterOf(w.clock.at(until), earliest).Add(time.Millisecond - 1).Truncate(time.Millisecond)
	c.collectedAt = until
	if broken == nil { // a broken Tap lacks the last records
		c.next.Progress = progress
	}
	if check.ok {
		c.confirmed = laterOf(c.confirmed, check.began)
	}
	if c.next.Behind && (check.ok || c.pending.urgent) {
		w.seal()
		if c.next.Behind = !check.ok; check.ok {
			w.noteCaughtUp()
		}
	}
	return broken
}

// seal queues the next piece. It returns nil if that piece covers no time.
func (w *Writer) seal() *sealedPiece {
	c := w.chain
	if !c.next.To.After(c.next.From) {
		return nil
	}
	p := &sealedPiece{batch: c.pending, name: c.next, chain: c, confirmed: c.confirmed, saved: make(chan struct{})}
	c.next.Seq++
	c.next.From, c.pending, c.sealedAt = c.next.To, batch{}, time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.queue = append(w.queue, p)
	w.sealed.Wake()
	return p
}

func laterOf(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
