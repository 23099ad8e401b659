package grpcserver

import (
	"bytes"
	"context"
	"math/rand/v2"
	"net"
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
	for name, memoryLimit := range map[string]int64{"little memory": 256 << 20, "much memory": 4 << 30} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				random := rand.New(rand.NewPCG(1, 2))
				var messages [][]byte
				for range 200 {
					messages = append(messages, bytes.Repeat([]byte{'x'}, 1+random.IntN(1<<random.IntN(18))))
				}
				s := newTestServerWithin(t, memoryLimit, func(c *Call) error {
					for _, m := range messages {
						time.Sleep(time.Millisecond) // the ping arrives
						if err := c.SendMsg(&Message{Data: mem.BufferSlice{mem.SliceBuffer(m)}}); err != nil {
							return err
						}
					}
					return nil
				})
				stream, err := dialPipe(t, s).NewStream(t.Context(), &grpc.StreamDesc{ServerStreams: true},
					pb.Watch_Watch_FullMethodName, grpc.ForceCodecV2(Codec{}))
				if err != nil {
					t.Fatal(err)
				}
				for i, want := range messages {
					var got Message
					if err := stream.RecvMsg(&got); err != nil {
						t.Fatalf("message %d: %v", i, err)
					}
					if !bytes.Equal(got.Data.Materialize(), want) {
						t.Fatalf("message %d, of %d bytes, is damaged", i, len(want))
					}
				}
			})
		})
	}
}

func dialPipe(t *testing.T, s *Server) *grpc.ClientConn {
	t.Helper()
	client, err := grpc.NewClient("passthrough:///pipe", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
			near, far := net.Pipe()
			go s.Take(far, nil)
			return near, nil
		}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return client
}
