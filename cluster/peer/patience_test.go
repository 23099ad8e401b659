package peer

import (
	"bufio"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// trickle reads 10 kB a second, by the clock of a synctest bubble.
type trickle struct{ io.Reader }

func (r trickle) Read(b []byte) (int, error) {
	<-time.After(100 * time.Millisecond)
	return r.Reader.Read(b[:min(len(b), 1000)])
}

// slowConn is a connection whose reads trickle.
type slowConn struct{ net.Conn }

func (c slowConn) Read(b []byte) (int, error) { return trickle{c.Conn}.Read(b) }

// A frame may take minutes while it moves. The sender gives up when it no longer does.
func TestSlowLinkIsNotDead(t *testing.T) {
	data := make([]byte, 2<<20)
	frame := append(make([]byte, frameHeader), data...)
	putFrameHeader(frame, frameMessages)
	for _, kind := range []string{"keepalives", "no keepalives", "snapshot"} {
		t.Run(kind, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				near, far := net.Pipe()
				defer far.Close()
				in := inbound{conn: slowConn{far}, keepalives: kind == "keepalives"}
				l := newLink(near, in.keepalives, func(error) {})
				defer l.close()
				send := func() error { return l.send(frame) }
				if kind == "snapshot" {
					conn := snapshotConn{t: &Transport{}, conn: &outbound{Conn: near}}
					send = func() error { return conn.SendChunk(pb.Chunk{Data: data}) }
				}
				sent := make(chan error, 1)
				go func() { sent <- send() }()
				frames := in.frames(bufio.NewReader(strings.NewReader("")))
				if _, _, err := readFrame(frames, &frameBudget{left: largeFrames}); err != nil {
					t.Fatal(err)
				}
				if err := <-sent; err != nil {
					t.Fatal(err)
				}

				go func() { sent <- send() }()
				if _, err := io.CopyN(io.Discard, frames, 100_000); err != nil {
					t.Fatal(err)
				}
				if <-sent == nil {
					t.Error("a frame was sent that nobody has read")
				}
			})
		})
	}
}

// halfCloser is a connection that can end one direction, like TCP's.
type halfCloser struct{ net.Conn }

func (halfCloser) CloseWrite() error { return nil }

func TestSnapshotIsSentWhenItHasArrived(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		defer near.Close()
		go func() { _, _ = io.Copy(io.Discard, far) }() // the buffers on the way
		conn := snapshotConn{t: &Transport{ctx: t.Context()}, conn: &outbound{Conn: halfCloser{near}}}
		sent := make(chan error, 1)
		go func() { sent <- conn.SendChunk(pb.Chunk{ChunkCount: pb.LastChunkCount}) }()
		if synctest.Wait(); len(sent) > 0 {
			t.Error("the snapshot counts as sent before the receiver has it")
		}
		far.Close()
		if synctest.Wait(); len(sent) == 0 || <-sent != nil {
			t.Error("the snapshot does not count as sent")
		}
	})
}
