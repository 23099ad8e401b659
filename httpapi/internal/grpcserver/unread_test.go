package grpcserver

import (
	"encoding/binary"
	"testing"
	"testing/synctest"

	"golang.org/x/net/http2"
	"google.golang.org/grpc/mem"
)

// send writes a message of size bytes, with its prefix, and waits for no window.
func (c *rawClient) send(t *testing.T, id uint32, size int) {
	t.Helper()
	frame := make([]byte, maxFrameBytes)
	binary.BigEndian.PutUint32(frame[1:], uint32(size-5))
	for ; size > 0; size -= len(frame) {
		if err := c.WriteData(id, false, frame[:min(size, len(frame))]); err != nil {
			t.Fatal(err)
		}
	}
}

func expectUnreserved(t *testing.T, s *Server, want int) {
	t.Helper()
	synctest.Wait()
	if got := s.unreserved.Load(); got != int64(want) {
		t.Fatalf("%d bytes are unreserved, want %d", got, want)
	}
}

func TestUnreadBytesAreBoundedForAllCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		read := make(chan struct{})
		s := newTestServer(t, func(c *Call) error {
			select {
			case <-read:
				return c.RecvMsg(&Message{})
			case <-c.Context().Done():
				return nil
			}
		})
		c, window := connectRaw(t, s), s.streamWindow()
		each := window - minWindow
		fit := int(s.maxUnreserved()) / each
		for i := range fit + 1 {
			c.open(t, uint32(2*i+1), false)
			c.send(t, uint32(2*i+1), window)
		}
		if status := <-c.statuses; status != "14" {
			t.Errorf("the call that is too many ends with %s", status)
		}
		expectUnreserved(t, s, fit*each)

		if err := c.WriteRSTStream(1, http2.ErrCodeCancel); err != nil {
			t.Fatal(err)
		}
		expectUnreserved(t, s, (fit-1)*each)
		close(read)
		for range fit - 1 {
			if status := <-c.statuses; status != "0" {
				t.Errorf("a call that has sent a whole window ends with %s", status)
			}
		}
		expectUnreserved(t, s, 0)
	})
}

// grpc-go keeps a stream whose status waits behind a response that the client has no window for.
func TestEndedCallHoldsNoUnreadBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		end := make(chan struct{})
		s := newTestServer(t, func(c *Call) error {
			<-end
			return c.SendMsg(&Message{mem.BufferSlice{make(mem.SliceBuffer, 1<<20)}})
		})
		c := connectRaw(t, s)
		c.open(t, 1, false)
		end <- struct{}{}
		synctest.Wait()
		c.send(t, 1, 2*s.streamWindow()) // grpc-go would reset the stream if it got all that
		synctest.Wait()
		if err := c.WriteWindowUpdate(0, 1<<30); err != nil || c.WriteWindowUpdate(1, 2<<20) != nil {
			t.Fatal("the connection has ended")
		}
		if status := <-c.statuses; status != "0" {
			t.Errorf("the call ends with %q", status)
		}

		c.open(t, 3, false)
		c.send(t, 3, s.streamWindow())
		expectUnreserved(t, s, s.streamWindow()-minWindow)
		close(end)
		if status, open := <-c.statuses; open {
			t.Errorf("the connection stays, with the status %s", status)
		}
		expectUnreserved(t, s, 0)
	})
}
