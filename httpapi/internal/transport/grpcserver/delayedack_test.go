package grpcserver

import (
	"bytes"
	"net"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/http2"
)

// writeLog is a connection that reports each write.
type writeLog struct {
	net.Conn
	writes chan string
}

func (l writeLog) Write(p []byte) (int, error) {
	l.writes <- string(p)
	return len(p), nil
}

func (writeLog) SetWriteDeadline(time.Time) error { return nil }

func TestAnswerToABandwidthPingIsDelayed(t *testing.T) {
	ack := func(data [8]byte) string {
		var frame bytes.Buffer
		if err := http2.NewFramer(&frame, nil).WritePing(true, data); err != nil {
			t.Fatal(err)
		}
		return frame.String()
	}
	bandwidth, keepalive := ack([8]byte{2, 4, 16, 16, 9, 14, 7, 7}), ack([8]byte{})
	long := strings.Repeat("x", joinAckBytes+1)
	for _, c := range []struct{ in, want []string }{
		{[]string{keepalive, "data"}, []string{keepalive, "data"}},
		{[]string{bandwidth, "data", "more"}, []string{bandwidth + "data", "more"}},
		{[]string{bandwidth, long}, []string{bandwidth, long}},
		{[]string{bandwidth, bandwidth, bandwidth}, []string{bandwidth + bandwidth, bandwidth}}, // the last by the timer
	} {
		log := writeLog{writes: make(chan string, 4)}
		conn := &conn{Conn: log, server: &Server{writeBytes: writeBuffer}}
		conn.writeMu.Lock() // keeps the timer out
		for _, p := range c.in {
			if n, err := conn.writeLocked([]byte(p)); n != len(p) || err != nil {
				t.Fatalf("wrote %d of %d bytes: %v", n, len(p), err)
			}
		}
		conn.writeMu.Unlock()
		for _, want := range c.want {
			if got := <-log.writes; got != want {
				t.Fatalf("got the write %.40q, want %.40q", got, want)
			}
		}
	}
}
