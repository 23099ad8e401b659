package grpcserver

import (
	"bytes"
	"context"
	"io"
	"net"
	"time"

	"golang.org/x/net/http2"
)

// maxHeld is how much a client may send while its handshake is held. gRPC's clients send less than a tenth.
const maxHeld = 1 << 10

// HoldHandshakes makes new connections wait for the server's settings until Ready, for at most limit from now.
// A gRPC client in any language sends its calls to its other endpoints meanwhile. Call it before the first Take.
func (s *Server) HoldHandshakes(limit time.Duration) {
	s.holding, s.endHold = context.WithTimeout(s.closing, limit)
}

// hold waits while handshakes are held, unless the client sends a request without waiting for the settings, as
// those of plain HTTP/2 do. read is what has been read from nc. It returns all that has been read.
func (s *Server) hold(nc net.Conn, read []byte) []byte {
	if s.holding.Err() != nil {
		return read
	}
	interrupted := make(chan struct{})
	stop := context.AfterFunc(s.holding, func() {
		defer close(interrupted)
		_ = nc.SetReadDeadline(time.Now()) // on a broken connection the read fails too
	})
	var more bytes.Buffer
	awaitRequest(io.MultiReader(bytes.NewReader(read), io.TeeReader(io.LimitReader(nc, maxHeld), &more)))
	if !stop() {
		<-interrupted // grpc-go sets the next deadline
	}
	return append(bytes.Clone(read), more.Bytes()...)
}

// awaitRequest reads a connection from its preface until a request begins or a read fails.
func awaitRequest(r io.Reader) {
	for skip := int64(len(http2.ClientPreface)); ; {
		if _, err := io.CopyN(io.Discard, r, skip); err != nil {
			return
		}
		frame, err := http2.ReadFrameHeader(r)
		if err != nil || frame.Type == http2.FrameHeaders {
			return
		}
		skip = int64(frame.Length)
	}
}
