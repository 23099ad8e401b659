package peer

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// Garbage closes its connection. The member keeps running and delivers none of it.
func TestGarbageEndsOnlyItsConnection(t *testing.T) {
	frame := func(kind byte, payload []byte) []byte {
		b := append(make([]byte, frameHeader), payload...)
		putFrameHeader(b, kind)
		return b
	}
	marshal := func(b pb.MessageBatch) []byte {
		data, err := b.Marshal()
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	// The packet that crashes Dragonboat's own transport: its header announces 2^62 bytes.
	crash := []byte{0xAE, 0x7D}
	header := make([]byte, 18)
	binary.BigEndian.PutUint16(header, 100)
	binary.BigEndian.PutUint64(header[2:], 1<<62)
	binary.BigEndian.PutUint32(header[10:], crc32.ChecksumIEEE(header))
	crash = append(crash, header...)

	huge := binary.BigEndian.AppendUint32([]byte{frameMessages}, 0xffffffff)
	flipped := frame(frameMessages, marshal(batchFrom(alice, bob, 1)))
	flipped[len(flipped)-1] ^= 1
	_, b := pair(t)
	for name, data := range map[string][]byte{
		"bytes of another protocol":  crash,
		"half a request":             []byte("GET /raft HTTP/1.1"),
		"a frame of 4 GiB":           append(huge, 0, 0, 0, 0),
		"an unknown kind":            frame(9, []byte("x")),
		"a flipped bit":              flipped,
		"what is no batch":           frame(frameMessages, bytes.Repeat([]byte{0xff}, 300)),
		"what is no chunk":           frame(frameChunk, bytes.Repeat([]byte{0x0a}, 300)),
		"somebody else's messages":   frame(frameMessages, marshal(batchFrom(0x77, bob, 1))),
		"messages to somebody else":  frame(frameMessages, marshal(batchFrom(alice, 0x77, 1))),
		"a chunk for somebody else":  frame(frameChunk, pb.MustMarshal(new(chunkFrom(alice, 0x77, nil)))),
		"messages of another source": frame(frameMessages, marshal(pb.MessageBatch{DeploymentId: testCluster, SourceAddress: "77"})),
	} {
		t.Run(name, func(t *testing.T) {
			conn, err := net.Dial("tcp", b.addr)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if data[0] <= frameChunk || data[0] == 9 {
				conn = upgradeAs(t, b, testCluster, alice, bob, Origin{instanceOf(alice), 1}).conn
			}
			if _, err := conn.Write(data); err != nil {
				t.Fatal(err)
			}
			if err := conn.(*net.TCPConn).CloseWrite(); err != nil {
				t.Fatal(err)
			}
			if err := conn.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
				t.Fatal(err)
			}
			// Ends when the other side has closed; a reset is as good.
			if _, err := io.Copy(io.Discard, conn); err != nil && strings.Contains(err.Error(), "timeout") {
				t.Fatal("the connection was left open")
			}
		})
	}
	if n := len(b.messages) + len(b.chunks); n != 0 {
		t.Errorf("%d batches or chunks were taken", n)
	}
	resp, err := http.Get("http://" + b.addr + "/version")
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
}
