package grpcserver

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/net/http2"
	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
)

// With this memory limit the pacer's window is 4 MiB, of which a lone lane gets 12 large messages.
const (
	pacedMemory = 64 << 20
	large       = 200 << 10
	largeTurns  = 12
	slowLink    = 50 << 10 // bytes per second
)

// pacedServer responds to each request of a stream with a message of the size that the request names.
type pacedServer struct {
	*Server
	t                 *testing.T
	encoded, received atomic.Int64 // messages
	broken            atomic.Int64 // streams
}

func newPacedServer(t *testing.T) *pacedServer {
	s := &pacedServer{t: t}
	zeros := make(mem.SliceBuffer, 5<<20)
	s.Server = newTestServerWithin(t, pacedMemory, func(c *Call) error {
		for {
			var request Message
			if err := c.RecvMsg(&request); err != nil {
				return err
			}
			size, _ := strconv.Atoi(string(request.Data.Materialize()))
			if err := c.SendMsg(&Message{Data: mem.BufferSlice{zeros[:size]}}); err != nil {
				return err
			}
			s.encoded.Add(1)
		}
	})
	return s
}

type pacedClient struct {
	grpc.ClientStream
	server *pacedServer
}

// dial connects over a link of so many bytes per second, or without a limit for 0. The windows do not grow.
func (s *pacedServer) dial(rate int) *grpc.ClientConn {
	return dialLink(s.t, s.Server, rate, grpc.WithStaticStreamWindowSize(64<<10))
}

func (s *pacedServer) openStream(ctx context.Context, conn *grpc.ClientConn) pacedClient {
	s.t.Helper()
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, pb.Watch_Watch_FullMethodName, grpc.ForceCodecV2(Codec{}))
	if err != nil {
		s.t.Fatal(err)
	}
	return pacedClient{stream, s}
}

func (s *pacedServer) connect(rate int) pacedClient { return s.openStream(s.t.Context(), s.dial(rate)) }

// ask requests a message, which stays unsent until the client reads.
func (c pacedClient) ask(size int) {
	_ = c.SendMsg(&Message{Data: mem.BufferSlice{mem.SliceBuffer(strconv.Itoa(size))}}) // read reports a failure
}

func (c pacedClient) read() bool {
	var m Message
	if c.RecvMsg(&m) != nil {
		c.server.broken.Add(1)
		return false
	}
	m.Data.Free()
	c.server.received.Add(1)
	return true
}

// follow requests and reads one message after the other.
func (c pacedClient) follow(size int) {
	for c.ask(size); c.read(); {
		c.ask(size)
	}
}

// expectWithin requests messages of these sizes at once, and reads them.
func (c pacedClient) expectWithin(limit time.Duration, sizes ...int) {
	c.server.t.Helper()
	began := time.Now()
	for _, size := range sizes {
		c.ask(size)
	}
	for range sizes {
		if !c.read() {
			c.server.t.Fatalf("messages of %d bytes: the stream broke", sizes)
		}
	}
	if took := time.Since(began); took > limit {
		c.server.t.Errorf("messages of %d bytes took %v, want at most %v", sizes, took, limit)
	}
}

// startSlow makes n clients read one message each over slow links.
func (s *pacedServer) startSlow(n, size int) {
	for range n {
		c := s.connect(slowLink)
		c.ask(size)
		go c.read()
	}
	time.Sleep(100 * time.Millisecond)
}

func (s *pacedServer) expectEmptyWindow() {
	s.t.Helper()
	synctest.Wait()
	s.pacer.mu.Lock()
	defer s.pacer.mu.Unlock()
	if s.pacer.used != 0 || s.pacer.waiting != 0 {
		s.t.Errorf("%d bytes of the window are used, and %d messages wait", s.pacer.used, s.pacer.waiting)
	}
	for _, l := range append(slices.Collect(maps.Values(s.pacer.lanes)), &s.pacer.borrowed) {
		if l.used != 0 || l.recent != 0 {
			s.t.Errorf("a lane still counts %d bytes and %d recent turns", l.used, l.recent)
		}
	}
}

// Each of the slow clients takes four seconds, so the whole queue takes forty.
func TestALaterMessagePassesABurstOfItsSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const clients = 10 * largeTurns
		s := newPacedServer(t)
		s.startSlow(clients, large)
		s.connect(0).expectWithin(5*time.Second, large)
		time.Sleep(time.Minute)
		if received := s.received.Load(); received != clients+1 {
			t.Errorf("%d messages have arrived, want %d", received, clients+1)
		}
	})
}

func TestUnsentMessagesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const clients = 5 * largeTurns
		s := newPacedServer(t)
		s.startSlow(clients, large)
		for range 250 {
			// A message that has been written may not have arrived yet.
			if unsent := s.encoded.Load() - s.received.Load(); unsent > 2*largeTurns {
				t.Fatalf("%d messages are unsent", unsent)
			}
			time.Sleep(100 * time.Millisecond)
		}
		if got := s.received.Load(); got != clients {
			t.Errorf("%d of %d clients have their message", got, clients)
		}
		s.expectEmptyWindow()
	})
}

func TestOnlyLargeMessagesOfStreamsTakeTurns(t *testing.T) {
	const clients, window = 20, 10 * minPaced
	for name, test := range map[string]struct {
		method  string
		size    int
		encoded int64
	}{
		"large events":           {pb.Watch_Watch_FullMethodName, minPaced, 8},
		"larger than the window": {pb.Watch_Watch_FullMethodName, 2 * window, 3},
		"small events":           {pb.Watch_Watch_FullMethodName, minPaced - 1, clients},
		"ordinary responses":     {pb.KV_Range_FullMethodName, minPaced, clients},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var encoded atomic.Int64
				s := newTestServer(t, func(c *Call) error {
					defer encoded.Add(1)
					return c.SendMsg(&Message{Data: mem.BufferSlice{make(mem.SliceBuffer, test.size)}})
				})
				s.pacer.window = window
				for range clients {
					connectRaw(t, s, http2.Setting{ID: http2.SettingInitialWindowSize}).call(t, test.method)
				}
				time.Sleep(stallPatience - time.Millisecond)
				if got := encoded.Load(); got != test.encoded {
					t.Errorf("%d messages are encoded, want %d", got, test.encoded)
				}
			})
		})
	}
}

func TestOtherSizesPassSlowReaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newPacedServer(t)
		s.startSlow(3*largeTurns, large)
		for _, size := range []int{5 << 10, 100 << 10, 1 << 20, 3 << 20} {
			s.connect(0).expectWithin(0, size, size, size)
		}
	})
}

func TestPromptStreamsPassSlowReadersOfTheSameSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newPacedServer(t)
		for range 2 * largeTurns {
			go s.connect(slowLink).follow(large)
		}
		time.Sleep(10 * time.Second) // each has shown that it is slow
		for range 2 * largeTurns {
			s.connect(0).expectWithin(0, large, large, large)
		}
		before := s.received.Load()
		time.Sleep(10 * time.Second)
		if got := s.received.Load() - before; got < 2*largeTurns || s.broken.Load() > 0 {
			t.Errorf("the slow readers got %d messages, and %d streams broke", got, s.broken.Load())
		}
	})
}

// A stream that does not read must not fill the lane of the prompt streams with its backlog.
func TestBacklogsLeaveRoomForPromptStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size = 32 << 10
		s := newPacedServer(t)
		for range 40 {
			c := s.connect(0)
			for range 8 {
				c.ask(size)
			}
			synctest.Wait()
		}
		s.connect(0).expectWithin(0, size)
	})
}

func TestStalledClientsAreClosedOnlyIfTheyBlockOthers(t *testing.T) {
	for name, test := range map[string]struct {
		stalled, size int // and the size of their messages
		slow          int
		closed        int64
	}{
		"nobody waits":                   {stalled: largeTurns, size: large},
		"their lane moves":               {stalled: largeTurns / 2, size: large, slow: 2 * largeTurns},
		"their lane is blocked":          {stalled: largeTurns - 1, size: large, slow: largeTurns, closed: largeTurns - 1},
		"they hold little of the window": {stalled: 2, size: 100 << 10, slow: 3 * largeTurns},
		"they hold much of the window":   {stalled: 20, size: 100 << 10, slow: 2 * largeTurns, closed: 20},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newPacedServer(t)
				var stalled []pacedClient
				for range test.stalled {
					c := s.connect(0)
					c.ask(test.size)
					stalled = append(stalled, c)
				}
				synctest.Wait()
				s.startSlow(test.slow, large)
				time.Sleep(time.Minute)
				if got := s.received.Load(); got != int64(test.slow) {
					t.Errorf("%d of %d slow clients have their message", got, test.slow)
				}
				for _, c := range stalled {
					c.read()
				}
				if got := s.broken.Load(); got != test.closed {
					t.Errorf("%d connections were closed, want %d", got, test.closed)
				}
				s.expectEmptyWindow()
			})
		})
	}
}

func TestQueueAdvancesPastStalledClients(t *testing.T) {
	for name, test := range map[string]struct{ slow, stalled, rounds int }{
		"a wide lane":   {stalled: 3 * largeTurns, rounds: 3},
		"a narrow lane": {slow: 3, stalled: 2, rounds: 2}, // the slow clients leave it one turn
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newPacedServer(t)
				s.startSlow(test.slow, 1<<20)
				s.startSlow(test.slow/3, 512<<10)
				for range test.stalled {
					s.connect(0).ask(large)
				}
				synctest.Wait()
				s.connect(0).expectWithin(time.Duration(test.rounds)*(stallPatience+stallCheck), large)
			})
		})
	}
}

// The streams of a gateway belong to different clients.
func TestUnreadStreamsOfAGateway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size = 100 << 10 // a lone lane gets 25
		s := newPacedServer(t)
		ctx := metadata.AppendToOutgoingContext(t.Context(), "via", "2 witan-gateway")
		gateways := make([]*grpc.ClientConn, 13) // each stays within its allowance
		for i := range gateways {
			gateways[i] = s.dial(0)
		}
		for i := range 25 {
			s.openStream(ctx, gateways[i/2]).ask(size)
		}
		synctest.Wait()
		healthy := s.openStream(ctx, gateways[0])
		healthy.expectWithin(0, 5<<10)
		healthy.expectWithin(s.config.Limits.WriteTimeout+stallCheck, size)
		healthy.expectWithin(0, size, size)
	})
}

// A lane that miscounts its recent turns either stands still or exceeds the window.
func TestOverdueTurnsAreCountedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newPacedServer(t)
		c := s.connect(0)
		c.ask(large)
		time.Sleep(s.config.Limits.WriteTimeout + 5*stallCheck)
		if !c.read() {
			t.Fatal("the stream broke")
		}
		s.expectEmptyWindow()
	})
}

func TestEndedCallsLeaveTheWindow(t *testing.T) {
	for _, end := range []string{"cancel", "disconnect"} {
		t.Run(end, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newPacedServer(t)
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				conn := s.dial(0)
				for i := range 2 * largeTurns {
					c := s.openStream(ctx, conn)
					c.ask(large)
					if i%2 == 0 { // its handler returns while the message is unsent
						_ = c.CloseSend()
					}
				}
				synctest.Wait()
				if end == "cancel" {
					cancel()
				} else {
					_ = s.open()[0].Conn.Close()
				}
				s.expectEmptyWindow()
			})
		})
	}
}

// grpc-go does not return the buffer of a message that it gets just after the stream was reset.
func TestLostBufferLeavesTheWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &pacedServer{t: t}
		s.Server = newTestServer(t, func(c *Call) error {
			_, _, err := c.buffer(large)
			<-c.Context().Done()
			return err
		})
		ctx, cancel := context.WithCancel(t.Context())
		s.openStream(ctx, s.dial(0))
		synctest.Wait()
		cancel()
		s.expectEmptyWindow()
	})
}

func TestReservedTurns(t *testing.T) {
	for name, test := range map[string]struct{ size, used int }{
		"a smaller message uses it":         {minPaced, 256 << 10},
		"a larger message needs another":    {2 * large, 512 << 10},
		"a message without a turn frees it": {1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &pacedServer{t: t}
				s.Server = newTestServer(t, func(c *Call) error {
					c.largest = large
					if err := c.ReserveTurn(); err != nil {
						return err
					}
					buffer, _, err := c.buffer(test.size)
					if err != nil {
						return err
					}
					defer buffer.Free()
					if s.pacer.used != test.used {
						t.Errorf("%d bytes of the window are used, want %d", s.pacer.used, test.used)
					}
					return nil
				})
				s.connect(0).read()
				s.expectEmptyWindow()
			})
		})
	}
}

// A healthy client with few events moves as few bytes as a stalled one.
func TestNewTurnsOfQuietConnectionsBlockNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newPacedServer(t)
		for range largeTurns + 1 {
			s.connect(0).ask(large)
		}
		synctest.Wait()
		if found := s.pacer.blockers(s.stalls.list()); len(found) > 0 {
			t.Errorf("%d connections would be closed", len(found))
		}
	})
}
