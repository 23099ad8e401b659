package grpcserver

import (
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"time"

	"golang.org/x/net/http2"

	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
)

// A connection moves from grpc-go to the relay by a replay of what the client has sent. To the client, the
// server then only changes its settings. But it must not get a second acknowledgement of its own.

const frameHeaderBytes = 9

// cutFrame returns the first frame in p and the rest. The frame is empty unless it is whole.
func cutFrame(p []byte) (frame, rest []byte) {
	if len(p) >= frameHeaderBytes {
		if n := frameHeaderBytes + (int(p[0])<<16 | int(p[1])<<8 | int(p[2])); n <= len(p) {
			return p[:n], p[n:]
		}
	}
	return nil, p
}

func isSettingsAck(frame []byte) bool {
	return http2.FrameType(frame[3]) == http2.FrameSettings && http2.Flags(frame[4]).Has(http2.FlagSettingsAck)
}

// withoutPrioritySetting removes SETTINGS_NO_RFC7540_PRIORITIES, which net/http sends since Go 1.27, from a SETTINGS frame.
// Its value must not change after the first such frame (RFC 9218 §2.1), which grpc-go has sent without it.
// nghttp2, and so curl and Node, would close the connection.
func withoutPrioritySetting(frame []byte) []byte {
	const (
		settingBytes        = 6
		noRFC7540Priorities = 0x9
	)
	out := slices.Clone(frame[:frameHeaderBytes])
	for setting := range slices.Chunk(frame[frameHeaderBytes:], settingBytes) {
		if binary.BigEndian.Uint16(setting) != noRFC7540Priorities {
			out = append(out, setting...)
		}
	}
	binary.BigEndian.PutUint16(out[1:], uint16(len(out)-frameHeaderBytes)) // the length's highest byte is zero
	return out
}

// countAcks returns how many frames in p acknowledge settings. Before a request, grpc-go writes whole frames.
func countAcks(p []byte) (n int) {
	for frame, rest := cutFrame(p); len(frame) > 0; frame, rest = cutFrame(rest) {
		if isSettingsAck(frame) {
			n++
		}
	}
	return n
}

// move takes the connection from grpc-go and gives it to the relay, which first reads replay.
func (c *conn) move(replay io.Reader) {
	c.writeMu.Lock()
	c.moved.Store(true)
	acks := c.acks
	c.writeMu.Unlock()
	c.server.relay.Take(&movedConn{Conn: c.Conn, reader: io.MultiReader(replay, c.backlog), backlog: c.backlog, tls: c.TLSState(), acks: acks})
}

// movedConn is a connection as the relay sees it. One goroutine may write at a time.
type movedConn struct {
	net.Conn
	reader  io.Reader
	backlog *clientconn.Backlog
	turns   clientconn.Turns
	tls     *tls.ConnectionState

	acks         int    // acknowledgements that grpc-go has sent, and that are yet to be dropped
	settingsSent bool   // the relay has written its SETTINGS frame
	partial      []byte // while frames are rewritten, the part of a frame that has been written
}

// NetConn returns the connection that was accepted.
func (c *movedConn) NetConn() net.Conn { return c.Conn }

// TLSState implements relay.Conn.
func (c *movedConn) TLSState() *tls.ConnectionState { return c.tls }

// Backlog implements relay.Conn.
func (c *movedConn) Backlog() *clientconn.Backlog { return c.backlog }

// Turns implements relay.Conn.
func (c *movedConn) Turns() *clientconn.Turns { return &c.turns }

// SetWriteDeadline gets the write timeout from net/http, which knows no backups.
func (c *movedConn) SetWriteDeadline(t time.Time) error {
	if left := time.Until(t); left > 0 {
		t = time.Now().Add(c.turns.SocketTimeout(left))
	}
	return c.Conn.SetWriteDeadline(t)
}

func (c *movedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }

// rewriting reports whether a frame that must be changed or dropped is still to come.
func (c *movedConn) rewriting() bool { return c.acks > 0 || !c.settingsSent }

func (c *movedConn) Write(p []byte) (int, error) {
	defer c.turns.Written.Add(int64(len(p)))
	if !c.rewriting() {
		return c.Conn.Write(p)
	}
	var out []byte
	c.partial = append(c.partial, p...)
	for frame, rest := cutFrame(c.partial); len(frame) > 0 && c.rewriting(); frame, rest = cutFrame(rest) {
		c.partial = rest
		switch {
		case isSettingsAck(frame) && c.acks > 0:
			c.acks--
		case http2.FrameType(frame[3]) == http2.FrameSettings && !isSettingsAck(frame):
			out = append(out, withoutPrioritySetting(frame)...)
			c.settingsSent = true
		default:
			out = append(out, frame...)
		}
	}
	if !c.rewriting() {
		out = append(out, c.partial...)
		c.partial = nil
	}
	if _, err := c.Conn.Write(out); err != nil {
		_ = c.Close() // an unknown part was written, so nothing may follow
		return 0, err
	}
	return len(p), nil
}
