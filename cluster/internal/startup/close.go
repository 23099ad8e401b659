package startup

import (
	"context"
	"errors"
	"time"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/peer"
)

// peerCloseTimeout is how long Close waits for requests on the peer port.
const peerCloseTimeout = 500 * time.Millisecond

// Close stops the member. After a disk error, before or during the call, it skips what is left of that and
// returns the error. Call it once.
func (p *Parts) Close() error {
	if p.dir.Lock != nil {
		if err := p.dir.Lock.Check(); err != nil {
			p.Life.Halt(err)
		}
	}
	var errs []error
	if p.Groups != nil { // or else the start got no further than the data directory
		for _, step := range []func() error{p.handOver, p.closeRaft, p.Groups.CloseStores} {
			errs = append(errs, p.Life.UnlessHalted(step))
		}
	}
	if err := p.Life.HaltErr(); err != nil {
		return errors.Join(err, p.abandon())
	}
	if p.dir.Lock != nil {
		errs = append(errs, p.dir.Lock.Close())
	}
	return errors.Join(errs...)
}

// handOver moves this member's leaderships to others, as far as they accept. It never fails.
func (p *Parts) handOver() error {
	if p.Life.Reached(lifecycle.Serving) {
		p.Mover.HandOver()
	}
	return nil
}

// closeRaft stops everything that uses the stores: requests, raft, the peer port and background work.
func (p *Parts) closeRaft() error {
	p.stopServing()
	err := p.Groups.CloseLog()
	closePeerServer(p.server)
	err = errors.Join(err, p.Members.Transport.Close())
	p.Groups.Wait()
	p.wg.Wait()
	return err
}

// abandon closes a halted member. Raft and the stores stay open, because closing them would write,
// and because halted goroutines hold locks in them. The handler for Dragonboat's panics stays too:
// more of its goroutines may still meet the disk error.
func (p *Parts) abandon() error {
	if p.Groups != nil {
		p.stopServing()
		closePeerServer(p.server)
	}
	return p.dir.Lock.Close()
}

// stopServing ends waiting requests, watches and background work. It does not wait for them.
func (p *Parts) stopServing() {
	p.Life.Enter(lifecycle.Closing)
	p.stop()
	p.Groups.EndWatches()
}

func closePeerServer(s *peer.Server) {
	ctx, cancel := context.WithTimeout(context.Background(), peerCloseTimeout)
	defer cancel()
	_ = s.Close(ctx) // the remaining connections end with the process
}
