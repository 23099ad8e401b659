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

	"github.com/witan-kv/witan/httpapi/longpoll"
)

// value is of an event that is not copied.
var value = strings.Repeat("x", 128<<10)

// jam starts a stream that is not read, and writes until that stands still.
func jam(t *testing.T, s *stand) (c *client, written int) {
	t.Helper()
	c = s.dial(t)
	c.send(get("/a?wait=true&stream=true&from=4"))
	s.waiting(t, 1)
	eventually(t, "the stream is stuck", func() bool {
		s.set("/a", value)
		written++
		return strings.Contains(stacks(), "longpoll.(*conn).writeSlowly(")
	})
	return c, written
}

// One who does not read holds up nobody, and gets everything, or the end.
func TestOneDoesNotRead(t *testing.T) {
	for _, by := range ways {
		t.Run(string(by), func(t *testing.T) { oneDoesNotRead(t, newStand(t, longpoll.Config{}, by)) })
	}
}

func oneDoesNotRead(t *testing.T, s *stand) {
	slow, written := jam(t, s)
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
		// It was ended for being too far behind, which it is told.
		if !strings.HasPrefix(string(got[:n]), lastChunk) && !errors.Is(err, io.EOF) {
			t.Fatalf("event %d: %.40q, %v", 4+i, got[:n], err)
		}
		return
	}
	s.set("/a", "caught up")
	slow.expect(chunk(fmt.Sprintf("%d caught up\n", 4+written+3)))
}

// One who never reads is cut off in time.
func TestWriteTimeout(t *testing.T) {
	s := newStand(t, longpoll.Config{WriteTimeout: 100 * time.Millisecond}, admitted)
	s.dial(t).send(get("/a?wait=true&stream=true"))
	s.waiting(t, 1)
	eventually(t, "it is cut off", func() bool {
		s.set("/a", value)
		return s.hub.Watchers() == 0
	})
	eventually(t, "nobody writes to it", func() bool { return !strings.Contains(stacks(), "writeSlowly") })
}

// Those who cannot be told in time are cut off.
func TestCloseCutsOff(t *testing.T) {
	s := newStand(t, longpoll.Config{}, admitted)
	jam(t, s)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := s.lot.Close(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("close: %v", err)
	}
	s.waiting(t, 0)
}

// Clients that do not read large events are cut off when they are too many, long
// before their time is up; others get theirs.
func TestManyDoNotRead(t *testing.T) {
	const clients, size = 8, 8 << 20 // more than sockets take
	s := newStand(t, longpoll.Config{MaxStalled: 2 * size, WriteTimeout: time.Hour}, admitted)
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
	eventually(t, "most are cut off", func() bool { return s.hub.Watchers() <= 2 })
}

// Answers that are too small for a deadline of their own fill the socket, too.
func TestAsksAndNeverReads(t *testing.T) {
	c := newStand(t, longpoll.Config{WriteTimeout: 100 * time.Millisecond}, admitted).dial(t)
	err := c.SetWriteDeadline(time.Now().Add(patience))
	for err == nil {
		_, err = io.WriteString(c, get("/"+value[:16<<10]))
	}
	if os.IsTimeout(err) {
		t.Error("the client was not cut off")
	}
}
