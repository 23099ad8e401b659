package longpoll_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/transport/longpoll"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// value makes an event larger than maxCopiedBytes.
var value = strings.Repeat("x", 128<<10)

// stallStream opens a stream that is not read, and writes events until sending blocks.
func stallStream(t *testing.T, s *fixture) (c *client, written int) {
	t.Helper()
	c = s.dial(t)
	c.send(get("/a?wait=true&stream=true&from=4"))
	s.awaitWatchers(t, 1)
	poll.Until(t, "the stream is stuck", func() bool {
		s.set("/a", value)
		written++
		return strings.Contains(stacks(), "longpoll.(*conn).writeBlocking(")
	})
	return c, written
}

// A client that does not read delays no other client. Later it gets all events, or a clean end.
func TestStalledClientBlocksNoOthers(t *testing.T) {
	for _, by := range transports {
		t.Run(string(by), func(t *testing.T) { checkStalledClient(t, newFixture(t, longpoll.Config{}, by)) })
	}
}

func checkStalledClient(t *testing.T, s *fixture) {
	slow, written := stallStream(t, s)
	others := make([]*client, 50)
	for round := range 3 {
		for i := range others {
			if round == 0 {
				others[i] = s.dial(t)
			}
			others[i].send(get("/b?wait=true"))
			others[i].expect(chunkedHead)
		}
		s.set("/b", "v")
		for _, c := range others {
			c.expect(chunk(fmt.Sprintf("%d v\n", 4+written+round)) + lastChunk)
		}
	}
	slow.expect(chunkedHead)
	for i := range written {
		want := chunk(fmt.Sprintf("%d %s\n", 4+i, value))
		got := make([]byte, len(want))
		n, err := io.ReadFull(slow.r, got)
		if string(got[:n]) == want {
			continue
		}
		// The stream was ended because it fell too far behind.
		if !strings.HasPrefix(string(got[:n]), lastChunk) && !errors.Is(err, io.EOF) {
			t.Fatalf("event %d: %.40q, %v", 4+i, got[:n], err)
		}
		return
	}
	s.set("/a", "caught up")
	slow.expect(chunk(fmt.Sprintf("%d caught up\n", 4+written+3)))
}

// A client that never reads is disconnected after the write timeout.
func TestWriteTimeout(t *testing.T) {
	s := newFixture(t, longpoll.Config{WriteTimeout: 100 * time.Millisecond}, intercepted)
	s.dial(t).send(get("/a?wait=true&stream=true"))
	s.awaitWatchers(t, 1)
	poll.Until(t, "it is cut off", func() bool {
		s.set("/a", value)
		return s.hub.Watchers() == 0
	})
	poll.Until(t, "nobody writes to it", func() bool { return !strings.Contains(stacks(), "writeBlocking") })
}

// Close aborts blocked writes when its context ends.
func TestCloseCutsOff(t *testing.T) {
	s := newFixture(t, longpoll.Config{}, intercepted)
	c := s.dial(t)
	c.send(get("/a?wait=true&stream=true"))
	c.expect(chunkedHead)
	s.set("/a", strings.Repeat("x", 8<<20)) // more than the sockets hold, so the write cannot finish
	poll.Until(t, "the write blocks", func() bool { return strings.Contains(stacks(), "writeBlocking") })
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := s.pool.Close(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("close: %v", err)
	}
	s.awaitWatchers(t, 0)
}

// Above MaxStalled, clients that do not read are disconnected before the write timeout. A client
// that reads is not affected.
func TestMaxStalled(t *testing.T) {
	const clients, size = 8, 8 << 20 // more than sockets take
	s := newFixture(t, longpoll.Config{MaxStalled: 2 * size, WriteTimeout: time.Hour}, intercepted)
	for i := range clients {
		c := s.dial(t)
		c.send(get(fmt.Sprintf("/%d?wait=true&stream=true", i)))
		c.expect(chunkedHead)
	}
	reader := s.dial(t)
	reader.send(get("/0?wait=true"))
	reader.expect(chunkedHead)
	large := strings.Repeat("x", size)
	for i := range clients {
		s.set(fmt.Sprint("/", i), large)
		if i == 0 {
			reader.expect(chunk("4 " + large + "\n"))
		}
	}
	poll.Until(t, "most are cut off", func() bool { return s.hub.Watchers() <= 2 })
}

// Answers that are too small for a deadline of their own fill the socket, too.
func TestWriteTimeoutOfSmallResponses(t *testing.T) {
	c := newFixture(t, longpoll.Config{WriteTimeout: 100 * time.Millisecond}, intercepted).dial(t)
	err := c.SetWriteDeadline(time.Now().Add(testTimeout))
	for err == nil {
		_, err = io.WriteString(c, get("/"+value[:16<<10]))
	}
	if os.IsTimeout(err) {
		t.Error("the client was not cut off")
	}
}
