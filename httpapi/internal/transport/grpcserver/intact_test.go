package grpcserver

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/mem"
)

// grpc-go's client pings as data arrive. A delayed answer must never land inside a frame, whatever the size of the
// buffer that splits the frames.
func TestMessagesArriveIntact(t *testing.T) {
	for name, test := range map[string]struct {
		memoryLimit   int64
		rate, clients int
	}{
		"little memory":              {256 << 20, 0, 1},
		"much memory":                {4 << 30, 0, 1},
		"a slow link":                {4 << 30, 100 << 10, 1},
		"slow links that take turns": {8 << 20, 100 << 10, 8},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				random := rand.New(rand.NewPCG(1, 2))
				var messages [][]byte
				for i := range 200 {
					messages = append(messages, bytes.Repeat([]byte{byte(i)}, 1+random.IntN(1<<random.IntN(18))))
				}
				s := newTestServerWithin(t, test.memoryLimit, func(c *Call) error {
					for _, m := range messages {
						time.Sleep(time.Millisecond) // the ping arrives
						if err := c.SendMsg(&Message{Data: mem.BufferSlice{mem.SliceBuffer(m)}}); err != nil {
							return err
						}
					}
					return nil
				})
				var clients sync.WaitGroup
				for range test.clients {
					conn := dialLink(t, s, test.rate)
					clients.Go(func() { expectMessages(t, conn, messages) })
				}
				clients.Wait()
			})
		})
	}
}

func expectMessages(t *testing.T, conn *grpc.ClientConn, messages [][]byte) {
	stream, err := conn.NewStream(t.Context(), &grpc.StreamDesc{ServerStreams: true}, pb.Watch_Watch_FullMethodName, grpc.ForceCodecV2(Codec{}))
	if err != nil {
		t.Error(err)
		return
	}
	for i, want := range messages {
		var got Message
		if err := stream.RecvMsg(&got); err != nil {
			t.Errorf("message %d: %v", i, err)
			return
		}
		if !bytes.Equal(got.Data.Materialize(), want) {
			t.Errorf("message %d, of %d bytes, is damaged", i, len(want))
			return
		}
	}
}

// dialLink connects a client that receives rate bytes per second, or without a limit for 0.
func dialLink(t *testing.T, s *Server, rate int, options ...grpc.DialOption) *grpc.ClientConn {
	t.Helper()
	options = append(options, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
			near, far := net.Pipe()
			go s.Take(far, nil)
			if rate == 0 {
				return near, nil
			}
			return throttle(t.Context(), near, rate), nil
		}))
	client, err := grpc.NewClient("passthrough:///pipe", options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return client
}

// slowConn is a client's end of a slow link.
type slowConn struct {
	net.Conn
	arrived io.Reader
}

func (c slowConn) Read(p []byte) (int, error) { return c.arrived.Read(p) }

// throttle delays what is read from nc. Only flow control holds the server back: a blocked write would hold a mutex, and
// so could stop the simulated clock.
func throttle(ctx context.Context, nc net.Conn, rate int) net.Conn {
	inFlight := make(chan []byte, 1<<12)
	go func() {
		defer close(inFlight)
		b := make([]byte, 4<<10)
		for n, err := nc.Read(b); err == nil; n, err = nc.Read(b) {
			inFlight <- bytes.Clone(b[:n])
		}
	}()
	arrived, link := io.Pipe()
	context.AfterFunc(ctx, func() { _ = arrived.Close() })
	go func() {
		defer link.Close()
		for packet := range inFlight {
			select {
			case <-time.After(time.Duration(len(packet)) * time.Second / time.Duration(rate)):
			case <-ctx.Done():
			}
			_, _ = link.Write(packet) // it fails when the test has ended
		}
	}()
	return slowConn{nc, arrived}
}
