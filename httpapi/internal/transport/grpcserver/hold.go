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

// HoldHandshakes makes new connections wait for the server's settings until Ready. A gRPC client in any language
// sends its calls to its other endpoints meanwhile. Call it before the first Take.
//
// After limit, only gRPC's C core and gRPC for Java still wait, which do not repeat a rejected call. etcd's Go client
// does, and probes, gateways and etcdctl need a response: the reason, or a backup without a quorum.
func (s *Server) HoldHandshakes(limit time.Duration) {
	s.holdAll = time.Now().Add(limit)
	s.holding, s.endHold = context.WithCancel(s.closing)
}

// hold waits while handshakes are held, unless the client sends a request without waiting for the settings, as
// those of plain HTTP/2 do. read is what has been read from nc. It returns all that has been read.
func (s *Server) hold(nc net.Conn, read []byte) []byte {
	if s.holding.Err() != nil {
		return read
	}
	ctx, release := context.WithCancel(s.holding)
	defer release()
	_ = nc.SetReadDeadline(time.Time{})                             // on a broken connection the read fails too
	limit := time.AfterFunc(s.config.Limits.HeaderTimeout, release) // for the client's settings
	defer limit.Stop()
	interrupted := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(interrupted)
		_ = nc.SetReadDeadline(time.Now())
	})
	var more bytes.Buffer
	awaitRequest(io.MultiReader(bytes.NewReader(read), io.TeeReader(io.LimitReader(nc, maxHeld), &more)), func(settings *http2.SettingsFrame) {
		// Both libraries allow the server no streams of its own. Those of Go do not send this setting.
		if streams, sent := settings.Value(http2.SettingMaxConcurrentStreams); sent && streams == 0 {
			limit.Stop()
		} else {
			limit.Reset(time.Until(s.holdAll))
		}
	})
	if !stop() {
		<-interrupted // grpc-go sets the next deadline
	}
	return append(bytes.Clone(read), more.Bytes()...)
}

// awaitRequest reads a connection from its preface until a request begins or a read fails. It passes on the
// client's first settings.
func awaitRequest(r io.Reader, greeted func(*http2.SettingsFrame)) {
	if _, err := io.CopyN(io.Discard, r, int64(len(http2.ClientPreface))); err != nil {
		return
	}
	frames := http2.NewFramer(nil, r)
	frames.SetMaxReadFrameSize(maxHeld)
	for first := true; ; first = false {
		frame, err := frames.ReadFrame()
		if err != nil || frame.Header().Type == http2.FrameHeaders {
			return
		}
		if settings, ok := frame.(*http2.SettingsFrame); ok && first {
			greeted(settings)
		}
	}
}
