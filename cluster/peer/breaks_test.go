package peer

import (
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestReconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		transport := New(Config{Self: alice})
		r := transport.remote(bob)
		// signals counts how often the channel is closed in a second, in which step is called every millisecond.
		signals := func(step func()) (n int) {
			reconnected := transport.Reconnected(bob)
			for range 1000 {
				step()
				time.Sleep(time.Millisecond)
				synctest.Wait()
				select {
				case <-reconnected:
					n++
					reconnected = transport.Reconnected(bob)
				default:
				}
			}
			return n
		}
		if n := signals(r.greeted); n != 0 {
			t.Errorf("connections without a break give %d signals", n)
		}
		if n := signals(func() { r.observe(bulkLane, io.EOF) }); n != 0 {
			t.Errorf("a break that lasts gives %d signals", n)
		}
		if n := signals(r.greeted); n != 1 {
			t.Errorf("the end of a break gives %d signals", n)
		}
		flap := func() {
			r.inboundEnded()
			r.greeted()
		}
		if n, want := signals(flap), int(time.Second/redialPause); n < want || n > want+1 {
			t.Errorf("a link that flaps gives %d signals, want %d", n, want)
		}
		time.Sleep(redialPause)
	})
}
