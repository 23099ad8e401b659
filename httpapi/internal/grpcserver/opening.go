package grpcserver

import (
	"bytes"
	"io"
	"strings"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

const (
	notGRPC = "HTTP/2 is served only to gRPC clients, and everything else over HTTP/1.1; with curl, use --http1.1\n"

	// Defaults of HTTP/2 (RFC 9113 §6.5.2), which grpc-go keeps.
	maxFrameBytes   = 16 << 10
	headerTableSize = 4 << 10

	// A refused connection is drained within these limits, so that a reset does not overtake the refusal.
	lingerTime  = time.Second
	lingerBytes = 1 << 20
)

// opening follows a connection up to its first request. If that is not a gRPC call, it tells the client
// what to do; grpc-go would answer without a body. The request cannot be awaited before grpc-go gets the
// connection, since a gRPC client first waits for the server's settings.
type opening struct {
	conn    *conn
	source  io.Reader // copies what is read to pending
	framer  *http2.Framer
	pending bytes.Buffer // read from the connection, not yet by grpc-go
	early   *bytes.Reader
	began   bool // the preface has been read
	over    bool // no more frames are looked at
}

func newOpening(c *conn, read []byte) *opening {
	o := &opening{conn: c, early: bytes.NewReader(read)}
	o.source = io.TeeReader(io.MultiReader(o.early, c.Conn), &o.pending)
	o.framer = http2.NewFramer(c, o.source)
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
		if err == nil && isRequest && !request.Truncated && !isCall(request) {
			o.refuse(request.StreamID)
			return 0, io.EOF
		}
		o.over = isRequest || err != nil
	}
	switch {
	case o.pending.Len() > 0:
		return o.pending.Read(p)
	case o.early.Len() > 0:
		return o.early.Read(p)
	}
	o.conn.opening = nil
	return o.conn.Conn.Read(p)
}

func isCall(request *http2.MetaHeadersFrame) bool {
	for _, field := range request.RegularFields() {
		if field.Name == "content-type" && strings.HasPrefix(field.Value, "application/grpc") {
			return true
		}
	}
	return false
}

// refuse answers a stream with 505. grpc-go has sent no headers yet, so their compression has no state.
// A failed write shows as the end of the connection.
func (o *opening) refuse(stream uint32) {
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	_ = encoder.WriteField(hpack.HeaderField{Name: ":status", Value: "505"})
	_ = encoder.WriteField(hpack.HeaderField{Name: "content-type", Value: "text/plain; charset=utf-8"})
	_ = o.framer.WriteHeaders(http2.HeadersFrameParam{StreamID: stream, BlockFragment: block.Bytes(), EndHeaders: true})
	_ = o.framer.WriteData(stream, true, []byte(notGRPC))
	_ = o.framer.WriteGoAway(stream, http2.ErrCodeNo, nil)
	_ = o.conn.SetReadDeadline(time.Now().Add(lingerTime))
	_, _ = io.CopyN(io.Discard, o.conn.Conn, lingerBytes)
}
