package longpoll_test

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/transport/longpoll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// The gate has one pass. A second request waits only if the first has not got its response, and only until the pass expires.
func TestRequestsWaitForAPass(t *testing.T) {
	const diverted = "*"
	for name, c := range map[string]struct {
		first    string
		wantWait time.Duration
	}{
		"an incomplete request": {first: "GET /x HTTP/1.1\r\n", wantWait: longpoll.PassTime},
		"an incomplete body":    {first: "PUT /x HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\nbo", wantWait: longpoll.PassTime},
		"a response":            {first: get("/x")},
		"a watch":               {first: get("/a?wait=true")},
		"a panic":               {first: get("/panic")},
		"another protocol":      {first: diverted},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				divert := func(nc net.Conn, read []byte) ([]byte, bool) {
					return read, string(read) == diverted && nc.Close() == nil
				}
				s := newFixture(t, longpoll.Config{MaxArriving: 1, Divert: divert}, intercepted)
				first, second := s.dial(t), s.dial(t)
				first.send(c.first)
				time.Sleep(10 * time.Millisecond) // it arrives first

				begun := time.Now()
				body := strings.Repeat("b", 3000)
				second.send("PUT /x HTTP/1.1\r\nHost: x\r\nContent-Length: 3000\r\n\r\n" + body)
				second.expect(echoResponse("PUT", "/x", body))
				if waited := time.Since(begun).Round(longpoll.PassTime); waited != c.wantWait {
					t.Errorf("the second request has waited %v, want %v", waited, c.wantWait)
				}
				_ = first.Close()
			})
		})
	}
}

// Only the start of a request is read while it waits. A watch that is longer takes the way through net/http.
func TestLongWatchBehindTheGate(t *testing.T) {
	for _, by := range []transport{intercepted, encrypted} {
		t.Run(string(by), func(t *testing.T) {
			s := newFixture(t, longpoll.Config{MaxArriving: 1}, by)
			leave := s.pool.TakePass()
			c := s.dial(t)
			c.send(get("/a?wait=true", "X-Long: "+strings.Repeat("x", 2000)))
			c.expect(chunkedHead)
			leave()
			s.set("/a", "v")
			c.expect(chunk("4 v\n") + lastChunk)
		})
	}
}

func TestCrowdOfSlowClientsDelaysNobodyForLong(t *testing.T) {
	for name, slowAfter := range map[string]int{"a request behind the crowd": 0, "a request before it": 18} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				s := newFixture(t, longpoll.Config{MaxArriving: 1}, intercepted)
				sendSlowly := func(clients int) {
					for range clients {
						s.dial(t).send("GET /x HTTP/1.1\r\n")
						time.Sleep(2 * time.Millisecond)
					}
				}
				sendSlowly(20 - slowAfter)
				probe, begun := s.dial(t), time.Now()
				probe.send(get("/x"))
				sendSlowly(slowAfter)
				probe.expect(echoResponse("GET", "/x", ""))
				if waited := time.Since(begun); waited > 3*longpoll.PassTime {
					t.Errorf("it has waited %v", waited)
				}
			})
		})
	}
}

// The pool serves a watch itself only on a real socket.
func TestParkedWatchReturnsItsPass(t *testing.T) {
	s := newFixture(t, longpoll.Config{MaxArriving: 1}, intercepted)
	s.pool.KeepPasses()
	s.pool.TakePass()() // its lock orders the line above before the requests
	for range 3 {
		c := s.dial(t)
		c.send(get("/a?wait=true"))
		c.expect(chunkedHead)
	}
}
