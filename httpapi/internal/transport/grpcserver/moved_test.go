package grpcserver

import (
	"bytes"
	"errors"
	"net"
	"slices"
	"testing"

	"golang.org/x/net/http2"
)

type bufferedConn struct {
	net.Conn
	written bytes.Buffer
}

func (c *bufferedConn) Write(p []byte) (int, error) { return c.written.Write(p) }

func TestMovedConnKeepsThePrioritySetting(t *testing.T) {
	streams := http2.Setting{ID: http2.SettingMaxConcurrentStreams, Val: 9}
	noPriorities := http2.Setting{ID: 0x9, Val: 1}
	for acks := range 2 {
		var sent, want bytes.Buffer
		relay := http2.NewFramer(&sent, nil)
		client := http2.NewFramer(&want, nil)
		err := errors.Join(relay.WriteSettings(noPriorities, streams), relay.WriteSettingsAck(), client.WriteSettings(streams))
		if acks == 0 {
			err = errors.Join(err, client.WriteSettingsAck())
		}
		if err := errors.Join(err, relay.WriteData(1, true, []byte("body")), client.WriteData(1, true, []byte("body"))); err != nil {
			t.Fatal(err)
		}
		for size := 1; size <= sent.Len(); size++ {
			socket := new(bufferedConn)
			c := &movedConn{Conn: socket, acks: acks}
			for part := range slices.Chunk(sent.Bytes(), size) {
				if _, err := c.Write(part); err != nil {
					t.Fatal(err)
				}
			}
			if !bytes.Equal(socket.written.Bytes(), want.Bytes()) {
				t.Fatalf("%d acknowledgements, writes of %d bytes: got %x, want %x", acks, size, &socket.written, &want)
			}
		}
	}
}
