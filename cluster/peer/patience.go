package peer

import (
	"fmt"
	"io"
	"net"
	"slices"
	"time"
)

// A frame can take minutes on a slow link. So timeouts limit the time without progress, never that of a frame.
const (
	// idleTimeout ends a connection that its sender no longer keeps. It is well above pingAllInterval.
	idleTimeout = 3 * time.Minute
	// stallTimeout is the time for one piece of a write. The kernel takes the next only when a third of its
	// buffer is free, which can be more than a megabyte.
	stallTimeout = 30 * time.Second
	writePiece   = 64 << 10
)

// patientReader fails when nothing has arrived for idleTimeout.
type patientReader struct{ conn net.Conn }

func (r patientReader) Read(b []byte) (int, error) {
	_ = r.conn.SetReadDeadline(time.Now().Add(idleTimeout)) // Read reports a closed connection
	return r.conn.Read(b)
}

// patientWriter fails when the other side has taken nothing for stallTimeout.
type patientWriter struct {
	to          io.Writer
	setDeadline func(time.Time) error
}

func (w patientWriter) Write(b []byte) (int, error) {
	written := 0
	for piece := range slices.Chunk(b, writePiece) {
		_ = w.setDeadline(time.Now().Add(stallTimeout)) // Write reports a closed connection
		n, err := w.to.Write(piece)
		if written += n; err != nil {
			return written, fmt.Errorf("peer: send: %w", err)
		}
	}
	return written, nil
}
