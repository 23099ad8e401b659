package grpcserver

import (
	"bufio"
	"context"
	"encoding/binary"
	"maps"
	"sync"

	"golang.org/x/net/http2"
	"google.golang.org/grpc/tap"
)

// A request needs one round trip only if its stream's window holds all of it. But a window is what a client can
// send that nobody has reserved memory for, and grpc-go does not tell how much of it is used. So the frames of a
// connection are followed. A stream may have minWindow unread bytes, and the rest counts in Server.unreserved.

// noStream is an id that only a server could open. grpc-go renews the connection's window for its data, and drops them.
const noStream = 2

// frames passes on the bytes of a connection, and never those of two frames at once. So grpc-go has acted on a
// frame before the next is looked at. It is owned by the connection's reader.
type frames struct {
	server *Server
	source *bufio.Reader
	left   int // bytes of the current frame, or of the preface

	newest  uint32 // the stream of the last HEADERS frame
	streams map[uint32]*unread
	sweepAt int // the size of streams at which those that have ended are removed
}

func (f *frames) Read(p []byte) (int, error) {
	if f.left == 0 {
		header, err := f.source.Peek(frameHeaderBytes)
		if err != nil {
			return 0, err
		}
		size, id := payloadBytes(header), binary.BigEndian.Uint32(header[5:])&maxStreamID
		f.left = frameHeaderBytes + size
		switch kind := http2.FrameType(header[3]); {
		case kind == http2.FrameHeaders:
			f.newest = id
		case kind == http2.FrameData && id != 0 && !f.streams[id].receive(min(size, maxFrameBytes)):
			// grpc-go would keep the data of a call that has ended, for as long as its status is unsent.
			binary.BigEndian.PutUint32(header[5:], noStream)
		}
	}
	n, err := f.source.Read(p[:min(len(p), f.left)])
	f.left -= n
	return n, err
}

type unreadKey struct{}

// beginStream is grpc-go's tap, which the reader of a connection calls when it has read the header of a call.
func beginStream(ctx context.Context, _ *tap.Info) (context.Context, error) {
	f := &connOf(ctx).frames
	if len(f.streams) >= f.sweepAt {
		maps.DeleteFunc(f.streams, func(_ uint32, u *unread) bool { return u.Err() != nil })
		f.sweepAt = 2*len(f.streams) + 4
	}
	u := &unread{Context: ctx, server: f.server}
	f.streams[f.newest] = u
	return u, nil
}

// unread counts the bytes of one stream that its call has not asked for. It is the context of the stream.
type unread struct {
	context.Context
	server *Server

	mu      sync.Mutex
	bytes   int   // negative while a message is being read
	counted int   // in Server.unreserved
	watched bool  // the end of the stream will return them
	call    *Call // nil unless the handler runs
}

// Value implements context.Context.
func (u *unread) Value(key any) any {
	if key == (unreadKey{}) {
		return u
	}
	return u.Context.Value(key)
}

// receive counts n bytes, and reports whether the call is still open. If the server has no room for them, it
// ends the call. u may be nil.
func (u *unread) receive(n int) bool {
	if u == nil {
		return false
	}
	// The handler is about to start, unless grpc-go ends the call first.
	_ = await(u, func() bool {
		fits, call := u.add(n)
		if !fits && call != nil {
			call.Abort(call.Outcome(errNoMemory))
		}
		return fits || call != nil || u.Err() != nil
	})
	return u.Err() == nil
}

// add changes the count by n bytes, unless the server has no room for them.
func (u *unread) add(n int) (fits bool, call *Call) {
	u.mu.Lock()
	defer u.mu.Unlock()
	more := max(u.bytes+n-minWindow, 0) - u.counted
	if more != 0 && (u.Err() != nil || !u.server.holdUnreserved(more)) {
		return false, u.call
	}
	if u.bytes, u.counted = u.bytes+n, u.counted+more; more > 0 && !u.watched {
		u.watched = true
		context.AfterFunc(u, u.release)
	}
	return true, u.call
}

func (u *unread) release() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.server.holdUnreserved(-u.counted)
	u.counted = 0
}

// attach is called when the handler of c starts.
func (u *unread) attach(c *Call) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.call = c
}

// detach is called when the handler returns. A status queues behind the responses of its stream, and grpc-go
// keeps the unread bytes until then. If they are many, only the end of the connection frees them for sure.
func (u *unread) detach() {
	u.mu.Lock()
	c, many := u.call, u.bytes > minWindow
	u.call = nil
	u.mu.Unlock()
	if left := u.Err() != nil && c.aborted.Load() == nil; many && !left && c.sent.Load() > 0 {
		_ = c.conn.Close()
	}
}

// maxUnreserved is how much the server holds of requests that have no share of the budget yet.
func (s *Server) maxUnreserved() int64 { return max(s.config.Memory.Limit()/4, minQueue*minWindow) }

// streamWindow is so large that minQueue calls can fill it.
func (s *Server) streamWindow() int { return int(min(s.maxUnreserved()/minQueue, maxWindow)) }

// holdUnreserved counts n such bytes, unless they are too many. A negative n always succeeds.
func (s *Server) holdUnreserved(n int) bool {
	if s.unreserved.Add(int64(n)) > s.maxUnreserved() && n > 0 {
		s.unreserved.Add(int64(-n))
		return false
	}
	return true
}
