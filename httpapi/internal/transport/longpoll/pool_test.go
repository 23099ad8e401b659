package longpoll_test

import (
	"fmt"
	"io"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/transport/longpoll"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// conversations are scripts for one connection. "> …" sends bytes and "< …" expects them. "set"
// writes the next value to /a, "wait n" waits for n watchers, "half" half-closes the connection,
// and "end" expects EOF.
var conversations = map[string][]string{
	"a long poll and another": {
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("4 v4\n") + lastChunk, "wait 0",
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("5 v5\n") + lastChunk, "wait 0",
		"> " + get("/a?wait=true", "Connection: keep-alive", "Accept: */*"), "< " + chunkedHead, "half", "< " + lastChunk, "end", "wait 0",
	},
	"another request in between": {
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("4 v4\n") + lastChunk,
		"> " + get("/x"), "< " + echoResponse("GET", "/x", ""),
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("5 v5\n") + lastChunk,
		"> PUT /x HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\nbo", "> dy", "< " + echoResponse("PUT", "/x", "body"),
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("6 v6\n") + lastChunk,
	},
	"a request in pieces": {
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("4 v4\n") + lastChunk,
		"> GET /a?wait=tr", "wait 0", "> ue HTTP/1.1\r\nHost: x\r\n", "> \r\n", "< " + chunkedHead, "set", "< " + chunk("5 v5\n") + lastChunk,
	},
	"requests that do not wait for answers": {
		"> " + get("/a?wait=true") + get("/a?wait=true") + get("/x") + get("/a?wait=true"), "wait 1",
		"< " + chunkedHead, "set", "< " + chunk("4 v4\n") + lastChunk, "wait 1",
		"< " + chunkedHead, "set", "< " + chunk("5 v5\n") + lastChunk + echoResponse("GET", "/x", "") + chunkedHead, "set", "< " + chunk("6 v6\n") + lastChunk,
	},
	"a request that comes while one waits": {
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("4 v4\n") + lastChunk,
		"> " + get("/a?wait=true"), "< " + chunkedHead, "> " + get("/x"), "set", "< " + chunk("5 v5\n") + lastChunk + echoResponse("GET", "/x", ""),
	},
	"the past at once": {
		"set", "set", "set",
		"> " + get("/a?wait=true&from=4"), "< " + chunkedHead + chunk("4 v4\n") + lastChunk,
		"> " + get("/a?wait=true&from=5") + get("/a?wait=true&from=7"), "< " + chunkedHead + chunk("5 v5\n") + lastChunk + chunkedHead,
		"set", "< " + chunk("7 v7\n") + lastChunk,
		"> " + get("/a?wait=true&from=5"), "< " + chunkedHead + chunk("5 v5\n") + lastChunk,
		"> " + get("/a?wait=true&from=6") + get("/x"), "< " + chunkedHead + chunk("6 v6\n") + lastChunk + echoResponse("GET", "/x", ""),
	},
	"a stream": {
		"set", "set",
		"> " + get("/a?wait=true&stream=true&from=4"), "< " + chunkedHead + chunk("4 v4\n") + chunk("5 v5\n"),
		"set", "< " + chunk("6 v6\n"), "set", "set", "< " + chunk("7 v7\n") + chunk("8 v8\n"), "wait 1", "half", "< " + lastChunk, "end", "wait 0",
	},
	"the client wants no more": {
		"> " + get("/a?wait=true", "Connection: close"), "< " + head + "Connection: close\r\nTransfer-Encoding: chunked\r\n\r\n",
		"set", "< " + chunk("4 v4\n") + lastChunk, "end",
	},
	"the client wants no more after the second": {
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("4 v4\n") + lastChunk,
		"> " + get("/a?wait=true", "Connection: close"), "< " + head + "Connection: close\r\nTransfer-Encoding: chunked\r\n\r\n",
		"set", "< " + chunk("5 v5\n") + lastChunk, "end",
	},
	"HTTP/1.0": {
		"> GET /a?wait=true HTTP/1.0\r\n\r\n", "< " + strings.Replace(head, "1.1", "1.0", 1) + crlf, "set", "< 4 v4\n", "end",
	},
	"HTTP/1.0 that would stay": {
		"> GET /a?wait=true HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", "< " + strings.Replace(head, "1.1", "1.0", 1) + crlf, "set", "< 4 v4\n", "end",
	},
	"HTTP/1.0 after HTTP/1.1": {
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("4 v4\n") + lastChunk,
		"> GET /a?wait=true&stream=true&from=4 HTTP/1.0\r\n\r\n", "< " + strings.Replace(head, "1.1", "1.0", 1) + crlf + "4 v4\n", "set", "< 5 v5\n",
	},
	"a watch with a body": {
		"> GET /a?wait=true HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\nbody", "< " + closingHead,
		"set", "< " + chunk("4 v4\n") + lastChunk, "end",
	},
	"a watch that cannot be": {
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("4 v4\n") + lastChunk,
		"> POST /a?wait=true HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n", "< " + echoResponse("POST", "/a", ""),
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("5 v5\n") + lastChunk,
		"> " + get("/x?also=wait=true"), "< " + echoResponse("GET", "/x", ""),
	},
	"nonsense": {
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("4 v4\n") + lastChunk,
		"> GET /a?wait=true HTTP/1.1\r\nHost : x\r\n\r\n", "< HTTP/1.1 400 Bad Request",
	},
	"a blank before a colon": {
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("4 v4\n") + lastChunk,
		"> " + get("/a?wait=true", "Content-Length : 44") + "PUT /smuggled HTTP/1.1\r\nHost: x\r\n\r\n", "< HTTP/1.1 400 Bad Request",
	},
	"two hosts": {
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("4 v4\n") + lastChunk,
		"> " + get("/a?wait=true", "Host: y"), "< HTTP/1.1 400 Bad Request",
	},
	"no host": {
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("4 v4\n") + lastChunk,
		"> GET /a?wait=true HTTP/1.1\r\n\r\n", "< HTTP/1.1 400 Bad Request",
	},
	"a body smuggled in": {
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("4 v4\n") + lastChunk,
		"> GET /a?wait=true HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n", "< " + closingHead,
	},
	"a panic": {
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("4 v4\n") + lastChunk, "> " + get("/panic?wait=true"), "end",
	},
	"the client leaves after the answer": {
		"> " + get("/a?wait=true"), "< " + chunkedHead, "set", "< " + chunk("4 v4\n") + lastChunk, "half", "end",
	},
}

func TestConversations(t *testing.T) {
	for name, steps := range conversations {
		for _, by := range transports {
			t.Run(fmt.Sprint(name, ", ", by), func(t *testing.T) {
				s := newFixture(t, longpoll.Config{}, by)
				c := s.dial(t)
				index := 4
				for _, step := range steps {
					verb, rest, _ := strings.Cut(step, " ")
					switch verb {
					case ">":
						c.send(rest)
					case "<":
						c.expect(rest)
					case "set":
						s.set("/a", fmt.Sprint("v", index))
						index++
					case "wait":
						var n int
						_, _ = fmt.Sscan(rest, &n)
						s.awaitWatchers(t, n)
					case "half":
						_ = c.tcp.CloseWrite()
					case "end":
						c.expectEnd()
					}
				}
			})
		}
	}
}

// A client that is rejected while it still sends can read the response, also on a connection that
// was parked before.
func TestRejectedWhileSending(t *testing.T) {
	for _, by := range []transport{intercepted, hijacked} {
		t.Run(string(by), func(t *testing.T) {
			s := newFixture(t, longpoll.Config{}, by)
			c := s.dial(t)
			c.send(get("/a?wait=true"))
			c.expect(chunkedHead)
			s.set("/a", "v")
			c.expect(chunk("4 v\n") + lastChunk)
			c.send("PUT /refused HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\n" + strings.Repeat("x", 500_000))
			c.expect("HTTP/1.1 413 Request Entity Too Large\r\n")
			if _, err := io.Copy(io.Discard, c.r); err != nil {
				t.Error(err)
			}
		})
	}
}

// Hundreds of watches on one connection, mixed with other requests and concurrent writes, neither
// miss nor repeat an event.
func TestOneConnection(t *testing.T) {
	const writes = 500
	s := newFixture(t, longpoll.Config{}, intercepted)
	var writing sync.WaitGroup
	defer writing.Wait()
	writing.Go(func() {
		for i := range writes {
			s.set("/a", fmt.Sprint("v", i+4))
		}
	})
	c := s.dial(t)
	for i := 4; i < 4+writes; i++ {
		c.send(get(fmt.Sprint("/a?wait=true&from=", i)))
		c.expect(chunkedHead + chunk(fmt.Sprintf("%d v%d\n", i, i)) + lastChunk)
		if i%7 == 0 {
			c.send(get("/x"))
			c.expect(echoResponse("GET", "/x", ""))
		}
	}
}

// An event that comes at the moment in which a watch parks is not lost.
func TestEventWhileParking(t *testing.T) {
	const rounds = 500
	s := newFixture(t, longpoll.Config{}, intercepted)
	c := s.dial(t)
	for i := 4; i < 4+rounds; i++ {
		var writing sync.WaitGroup
		c.send(get(fmt.Sprint("/a?wait=true&from=", i)))
		writing.Go(func() { s.set("/a", "v") })
		c.expect(chunkedHead + chunk(fmt.Sprintf("%d v\n", i)) + lastChunk)
		writing.Wait()
	}
}

// Many parked watches get their events and leak no goroutines.
func TestManyWatches(t *testing.T) {
	clients := 2000
	if testing.Short() {
		clients = 300
	}
	s := newFixture(t, longpoll.Config{}, intercepted)
	s.set("/a", "v")
	c := s.dial(t)
	c.send(get("/x"))
	c.expect(echoResponse("GET", "/x", ""))
	before := runtime.NumGoroutine()
	all := make([]*client, clients)
	for i := range all {
		all[i] = s.dial(t)
		all[i].send(get("/a?wait=true", "X: "+strings.Repeat("y", i%100)))
	}
	for round := range 3 {
		for _, c := range all {
			c.expect(chunkedHead)
		}
		s.awaitWatchers(t, clients)
		s.set("/a", "v")
		for _, c := range all {
			c.expect(chunk(fmt.Sprintf("%d v\n", round+5)) + lastChunk)
			c.send(get("/a?wait=true"))
		}
	}
	for _, c := range all {
		_ = c.Close()
	}
	s.awaitWatchers(t, 0)
	// A few workers stay, and the store may be about to write.
	poll.Until(t, "the goroutines are gone", func() bool { return runtime.NumGoroutine() <= before+2*runtime.GOMAXPROCS(0)+4 })
}

// The idle timeout closes an idle connection, but not one with a watch.
func TestIdleTimeout(t *testing.T) {
	simtest.Run(t, func(t *testing.T) {
		const limit = time.Second
		s := newFixture(t, longpoll.Config{IdleTimeout: limit}, intercepted)
		watching, idle := s.dial(t), s.dial(t)
		for _, c := range []*client{watching, idle} {
			c.send(get("/a?wait=true"))
			c.expect(chunkedHead)
		}
		s.set("/a", "v")
		for _, c := range []*client{watching, idle} {
			c.expect(chunk("4 v\n") + lastChunk)
		}
		watching.send(get("/a?wait=true"))
		watching.expect(chunkedHead)
		idle.expectEnd()
		time.Sleep(limit) // well past the timeout, which must not end the watch
		s.set("/a", "v")
		watching.expect(chunk("5 v\n") + lastChunk)
		watching.expectEnd()
	})
}

// An incomplete request after a watch times out like an incomplete first request.
func TestIncompleteRequest(t *testing.T) {
	simtest.Run(t, func(t *testing.T) {
		const limit = time.Second
		s := newFixture(t, longpoll.Config{HeaderTimeout: limit}, intercepted)
		fresh, used := s.dial(t), s.dial(t)
		fresh.send("GET /a?wai")
		used.send(get("/a?wait=true"))
		used.expect(chunkedHead)
		poll.Until(t, "the fresh connection is handed off", func() bool { return s.pool.Connections() == 1 })
		s.set("/a", "v")
		used.expect(chunk("4 v\n") + lastChunk)
		used.send("GET /a?wai")
		want, err := io.ReadAll(fresh.r)
		if err != nil {
			t.Fatal(err)
		}
		used.expect(string(want))
		used.expectEnd()
	})
}

// A connection that sends nothing is closed after the header timeout.
func TestNoRequest(t *testing.T) {
	for _, by := range transports {
		t.Run(string(by), func(t *testing.T) {
			newFixture(t, longpoll.Config{HeaderTimeout: 50 * time.Millisecond}, by).dial(t).expectEnd()
		})
	}
}

// Close ends watches with an empty body, and closes idle connections.
func TestClose(t *testing.T) {
	s := newFixture(t, longpoll.Config{}, intercepted)
	var waiting []*client
	for _, target := range []string{"/a?wait=true", "/b?wait=true", "/b?wait=true&stream=true"} {
		for range 20 {
			c := s.dial(t)
			c.send(get(target))
			c.expect(chunkedHead)
			waiting = append(waiting, c)
		}
	}
	s.set("/a", "v")
	idle := waiting[:20]
	for _, c := range idle {
		c.expect(chunk("4 v\n") + lastChunk)
	}
	s.close(t)
	for _, c := range waiting[20:] {
		c.expect(lastChunk)
	}
	for _, c := range waiting {
		c.expectEnd()
		_ = c.Close()
	}
	s.awaitWatchers(t, 0)
}

// Close ends all connections while clients are busy watching again and again.
func TestCloseUnderLoad(t *testing.T) {
	runs := 20
	if testing.Short() {
		runs = 3
	}
	for range runs {
		s := newFixture(t, longpoll.Config{}, intercepted)
		var clients, writing sync.WaitGroup
		var stop atomic.Bool
		writing.Go(func() {
			for !stop.Load() {
				s.set("/a", "v")
			}
		})
		var rounds atomic.Int64
		for range 20 {
			c := s.dial(t)
			clients.Go(func() {
				for {
					if _, err := io.WriteString(c, get("/a?wait=true")); err != nil {
						return
					}
					text, err := c.r.ReadString('\n')
					for err == nil && text != lastChunk[:3] {
						text, err = c.r.ReadString('\n')
					}
					if err != nil {
						return // cut, or closed
					}
					_, _ = c.r.ReadString('\n')
					rounds.Add(1)
				}
			})
		}
		poll.Until(t, "some rounds", func() bool { return rounds.Load() > 200 })
		s.close(t)
		clients.Wait()
		stop.Store(true)
		writing.Wait()
		s.awaitWatchers(t, 0)
	}
}

// A panic in a sender closes only the affected connection.
func TestPanicWhileSending(t *testing.T) {
	s := newFixture(t, longpoll.Config{Encode: func(e *store.Event) []byte {
		if e.Node.Value == "bad" {
			panic("told to")
		}
		return encode(e)
	}}, intercepted)
	c, other := s.dial(t), s.dial(t)
	c.send(get("/a?wait=true"))
	c.expect(chunkedHead)
	other.send(get("/b?wait=true"))
	other.expect(chunkedHead)
	s.set("/a", "bad")
	c.expectEnd()
	s.set("/b", "good")
	other.expect(chunk("5 good\n") + lastChunk)
	s.awaitWatchers(t, 0)
}

// A parked watcher catches up from the history after a snapshot.
func TestCatchUpWhileParked(t *testing.T) {
	s := newFixture(t, longpoll.Config{}, intercepted)
	c := s.dial(t)
	c.send(get("/a?wait=true&stream=true"))
	c.expect(chunkedHead)
	s.mu.Lock()
	for range 600 { // more than a page
		s.raft++
		s.index = s.st.Apply(s.raft, &store.Command{Op: store.OpSet, Key: store.ParseKey("/a"), Value: "v"}).Index
	}
	s.hub.Skip(s.index)
	s.mu.Unlock()
	for i := range 600 {
		c.expect(chunk(fmt.Sprintf("%d v\n", 4+i)))
	}
	s.set("/a", "v")
	c.expect(chunk("604 v\n"))
}

// A rejected watch leaves its connection usable, unless the handler closes it.
func TestRejectedWatch(t *testing.T) {
	for _, by := range transports {
		t.Run(string(by), func(t *testing.T) {
			s := newFixture(t, longpoll.Config{}, by)
			c := s.dial(t)
			rejected := func(path string, status int, text string) {
				t.Helper()
				c.send(get(path + "?wait=true"))
				resp, err := http.ReadResponse(c.r, nil)
				if err != nil {
					t.Fatal(err)
				}
				if body, err := io.ReadAll(resp.Body); resp.StatusCode != status || string(body) != text || err != nil {
					t.Fatalf("%s: %s %q, %v", path, resp.Status, body, err)
				}
			}
			rejected("/gone", http.StatusGone, "gone\n")
			c.send(get("/a?wait=true"))
			c.expect(chunkedHead)
			s.set("/a", "v4")
			c.expect(chunk("4 v4\n") + lastChunk)
			rejected("/gone", http.StatusGone, "gone\n")
			rejected("/refused", http.StatusRequestEntityTooLarge, "no\n")
			c.expectEnd()
		})
	}
}
