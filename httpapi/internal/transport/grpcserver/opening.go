package grpcserver

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/witan-kv/witan/httpapi/internal/transport/relay"
)

const (
	// Defaults of HTTP/2 (RFC 9113 §6.5.2), which grpc-go keeps.
	maxFrameBytes   = 16 << 10
	headerTableSize = 4 << 10

	// maxReplay is how much a client may send before its connection can move.
	maxReplay = 1 << 20
)

// opening follows a connection up to its first request. Unless that shows that only gRPC calls will come, the
// connection moves to the relay (moved.go). The request cannot be awaited before grpc-go gets the connection,
// since a gRPC client first waits for the server's settings.
type opening struct {
	conn    *conn
	source  io.Reader // copies what is read to pending
	framer  *http2.Framer
	pending bytes.Buffer // read from the connection, not yet by grpc-go
	early   *bytes.Reader
	began   bool // the preface has been read
	over    bool // no more frames are looked at

	replay []byte // what the relay would have to read
	acked  bool   // the client has acknowledged grpc-go's settings; replay is without that frame
}

func newOpening(c *conn, read []byte) *opening {
	o := &opening{conn: c, early: bytes.NewReader(read), replay: []byte(http2.ClientPreface)}
	o.source = io.TeeReader(io.MultiReader(o.early, c.Conn), &o.pending)
	o.framer = http2.NewFramer(nil, o.source)
	o.framer.SetMaxReadFrameSize(maxFrameBytes)
	o.framer.MaxHeaderListSize = c.server.maxMetadata()
	o.framer.ReadMetaHeaders = hpack.NewDecoder(headerTableSize, nil)
	return o
}

// read passes on the bytes of the connection, a frame at a time. Errors are left for grpc-go to find.
func (o *opening) read(p []byte) (int, error) {
	switch {
	case o.pending.Len() > 0 || o.over:
	case !o.began:
		_, err := io.CopyN(io.Discard, o.source, int64(len(http2.ClientPreface)))
		o.began, o.over = true, err != nil
	default:
		frame, err := o.framer.ReadFrame()
		request, isRequest := frame.(*http2.MetaHeadersFrame)
		if _, ping := frame.(*http2.PingFrame); err == nil && !ping { // grpc-go responds to a ping
			o.keep(frame)
		}
		if err == nil && isRequest && !request.Truncated && !o.onlyCalls(request) {
			o.move()
			return 0, io.EOF
		}
		o.over = isRequest || err != nil || len(o.replay) > maxReplay
	}
	switch {
	case o.pending.Len() > 0:
		return o.pending.Read(p)
	case o.early.Len() > 0:
		return o.early.Read(p)
	}
	o.conn.opening = nil
	o.conn.opened.Store(true)
	return o.conn.backlog.Read(p)
}

// keep notes the frame that is pending.
func (o *opening) keep(frame http2.Frame) {
	if settings, ok := frame.(*http2.SettingsFrame); ok && settings.IsAck() {
		o.acked = true
	} else {
		o.replay = append(o.replay, o.pending.Bytes()...)
	}
}

// onlyCalls reports whether the pending request is a call from a gRPC client or a gateway. Another proxy may send
// anything next, for another client. A wrong "no" costs only speed. It also notes whether the client is a gateway.
func (o *opening) onlyCalls(request *http2.MetaHeadersFrame) bool {
	var call, forwarded, gateway bool
	for _, field := range request.RegularFields() {
		switch field.Name {
		case "content-type":
			call = relay.IsCallType(field.Value)
		case "via":
			forwarded, gateway = true, strings.HasPrefix(field.Value, "2 witan-")
		case "forwarded", "x-forwarded-for":
			forwarded = true
		}
	}
	o.conn.turns.Relayed.Store(gateway)
	return call && (!forwarded || gateway) && !o.fromHAProxy(request)
}

// fromHAProxy reports whether the pending request is written as HAProxy writes it, which by default adds no
// header: with the pseudo-headers in this order, and without Huffman coding.
func (o *opening) fromHAProxy(request *http2.MetaHeadersFrame) bool {
	order := []string{":method", ":scheme", ":authority", ":path"}
	return slices.EqualFunc(request.PseudoFields(), order, func(f hpack.HeaderField, name string) bool { return f.Name == name }) &&
		bytes.Contains(o.pending.Bytes(), []byte(request.PseudoValue("path")))
}

// move gives the connection to the relay, once the client has acknowledged grpc-go's settings: the relay would
// take that for an error. If move fails, grpc-go closes the connection.
func (o *opening) move() {
	_ = o.conn.SetReadDeadline(time.Now().Add(o.conn.server.config.Limits.HeaderTimeout)) // if that fails, the read does
	o.framer.ReadMetaHeaders = nil
	for !o.acked {
		o.pending.Reset()
		frame, err := o.framer.ReadFrame()
		if err != nil || len(o.replay) > maxReplay {
			return
		}
		o.keep(frame)
	}
	o.conn.move(io.MultiReader(bytes.NewReader(o.replay), o.early))
}
