package grpcserver

import (
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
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
		"a member has memory":           {method: watch, bytes: some, after: never},
		"a member needs its budget":     {method: watch, bytes: quarter, after: timeout},
		"a member needs it urgently":    {method: get, bytes: half, after: stallPatience},
		"a member waits for a gateway":  {fromGateway: true, method: watch, bytes: quarter, after: 2 * timeout},
		"even if it is urgent":          {fromGateway: true, method: get, bytes: half, after: timeout + stallPatience},
		"a gateway relieves its member": {atGateway: true, method: watch, bytes: some, after: timeout},
		"within the allowance":          {atGateway: true, method: watch, bytes: large, after: never},
		"the member has responded":      {atGateway: true, method: get, bytes: some, after: never},
		"a backup may pause":            {atGateway: true, method: snapshot, bytes: some, after: never},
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
