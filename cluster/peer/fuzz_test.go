package peer

import (
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// resettingListener accepts connections that close with a reset. An orderly close keeps a port in TIME_WAIT for a
// minute, in which the fuzzer would use up all ports.
type resettingListener struct{ net.Listener }

func (l resettingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err == nil {
		_ = conn.(*net.TCPConn).SetLinger(0)
	}
	return conn, err
}

// FuzzConnection sends arbitrary bytes to a member: before the handshake, after it, and inside
// valid frames. The member must keep running, and pass only valid messages to raft.
func FuzzConnection(f *testing.F) {
	batch := batchFrom(alice, bob, 3)
	batch.Requests = append(batch.Requests, pb.Message{Type: pb.Heartbeat, From: alice, To: bob, ShardID: 1, Term: 3, Commit: 7})
	chunk := chunkFrom(alice, bob, []byte("x"))
	f.Add(byte(0), []byte("GET /raft HTTP/1.1\r\nHost: x\r\nUpgrade: "+raftProtocol+"\r\n\r\n"))
	f.Add(byte(0), []byte("POST /join HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}"))
	f.Add(byte(1), []byte{frameMessages, 0, 0, 0, 1, 0, 0, 0, 0, 7})
	f.Add(byte(2), pb.MustMarshal(&batch))
	f.Add(byte(3), pb.MustMarshal(&chunk))
	f.Fuzz(func(t *testing.T, how byte, data []byte) {
		where := make(map[uint64]string)
		startMember(t, alice, where)
		b := startMemberOn(t, resettingListener{listenOnLoopback(t)}, bob, where)
		c := upgradeAs(t, b, testCluster, alice, bob, Origin{instanceOf(alice), 1})
		conn := c.conn
		switch how % 4 {
		case 0:
			raw, err := net.Dial("tcp", b.addr)
			if err != nil {
				t.Fatal(err)
			}
			defer raw.Close()
			conn = raw
		case 2, 3:
			data = append(make([]byte, frameHeader), data...)
			putFrameHeader(data, frameMessages+how%4-2)
		}
		_ = conn.SetDeadline(time.Now().Add(time.Minute))
		if _, err := conn.Write(data); err == nil {
			_ = conn.(*net.TCPConn).CloseWrite()
		}
		if _, err := io.Copy(io.Discard, conn); err != nil && strings.Contains(err.Error(), "timeout") {
			t.Error("the connection was left open")
		}
		for len(b.messages) > 0 {
			for _, m := range (<-b.messages).Requests {
				if m.From != alice || m.To != bob || m.Term > 1<<21 || max(m.LogIndex, m.Commit) >= 1<<62 || !pb.IsEmptySnapshot(m.Snapshot) {
					t.Errorf("%+v came through", m)
				}
			}
		}
		resp, err := http.Get("http://" + b.addr + "/version")
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
	})
}
