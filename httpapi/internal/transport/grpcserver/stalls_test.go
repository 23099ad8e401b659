package grpcserver

import (
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

func TestWhenAPausedClientIsClosed(t *testing.T) {
	const (
		timeout = 10 * time.Second
		never   = 10 * timeout

		watch, get, snapshot = pb.Watch_Watch_FullMethodName, pb.KV_Range_FullMethodName, pb.Maintenance_Snapshot_FullMethodName

		some, quarter, half = 600 << 10, 3 << 20, 5 << 20 // unsent bytes, as parts of the budget
	)
	for name, test := range map[string]struct {
		atGateway, fromGateway bool
		method                 string
		bytes                  int
		after                  time.Duration
	}{
		"a member has memory":          {method: watch, bytes: some, after: never},
		"a member needs its budget":    {method: watch, bytes: quarter, after: timeout},
		"a member needs it urgently":   {method: get, bytes: half, after: stallPatience},
		"a member waits for a gateway": {fromGateway: true, method: watch, bytes: quarter, after: 2 * timeout},
		"even if it is urgent":         {fromGateway: true, method: get, bytes: half, after: timeout + stallPatience},
		"a gateway has memory":         {atGateway: true, method: watch, bytes: some, after: never},
		"a gateway needs its budget":   {atGateway: true, method: watch, bytes: quarter, after: timeout + stallCheck},
		"within the allowance":         {atGateway: true, method: watch, bytes: large, after: never},
		"the member has responded":     {atGateway: true, method: get, bytes: some, after: never},
		"a backup may pause":           {atGateway: true, method: snapshot, bytes: some, after: never},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newPacedServer(t)
				s.config.Gateway = test.atGateway
				ctx := t.Context()
				if test.fromGateway {
					ctx = metadata.AppendToOutgoingContext(ctx, "via", "2 witan-gateway")
				}
				stream, err := s.dial(0).NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, test.method, grpc.ForceCodecV2(Codec{}))
				if err != nil {
					t.Fatal(err)
				}
				pacedClient{stream, s}.ask(test.bytes)
				if test.method != watch {
					_ = stream.CloseSend()
				}
				time.Sleep(test.after - time.Millisecond)
				if len(s.open()) == 0 {
					t.Fatalf("the connection was closed before %v", test.after)
				}
				time.Sleep(2 * stallCheck)
				if closed := len(s.open()) == 0; closed != (test.after != never) {
					t.Errorf("after %v, closed is %v", test.after, closed)
				}
			})
		})
	}
}

func TestAGatewayEndsOnlyTheUnreadStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newPacedServer(t)
		s.config.Gateway = true
		conn := s.dial(0)
		watch, renewals := s.openStream(t.Context(), conn), s.openStream(t.Context(), conn)
		watch.ask(400 << 10)
		watch.ask(2 << 20) // it waits behind the first, and fills a quarter of the budget until the stream ends
		synctest.Wait()
		for second := range 30 {
			renewals.expectWithin(time.Millisecond, 10)
			if calls := s.calls.Load(); (second < 10 && calls != 2) || (second > 12 && calls != 1) {
				t.Fatalf("after %d s, %d calls are served", second, calls)
			}
			time.Sleep(time.Second)
		}
		s.pacer.mu.Lock()
		inWindow := s.pacer.used
		s.pacer.mu.Unlock()
		if inBudget := s.config.Memory.Used(); inWindow < 400<<10 || inBudget < (400<<10)-allowance {
			t.Errorf("of the unread bytes, the window counts %d and the budget %d", inWindow, inBudget)
		}

		if !watch.read() {
			t.Error("the queued message is lost")
		}
		if err := watch.RecvMsg(&Message{}); status.Code(err) != codes.Unavailable {
			t.Errorf("the stream has ended with %v", err)
		}
		s.expectEmptyWindow()
		if used := s.config.Memory.Used(); used != 0 {
			t.Errorf("the budget still counts %d bytes", used)
		}
	})
}

func TestAnEndedStreamStillBlocksThePacer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newPacedServer(t)
		s.config.Gateway = true
		const size = 257 << 10 // a lane holds six, which leave the budget nearly free
		for range 6 {
			s.connect(0).ask(size)
		}
		time.Sleep(time.Minute)
		if open, calls := len(s.open()), s.calls.Load(); open != 6 || calls != 0 {
			t.Fatalf("%d connections have %d calls", open, calls)
		}
		s.connect(0).ask(size) // it takes the one turn with which the lane moves on
		time.Sleep(100 * time.Millisecond)
		s.connect(0).expectWithin(stallPatience+2*stallCheck, size)
		synctest.Wait()
		if open := len(s.open()); open != 1 {
			t.Errorf("%d connections are open, want only the healthy one", open)
		}
	})
}
