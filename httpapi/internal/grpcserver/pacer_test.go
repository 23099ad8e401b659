package grpcserver

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/net/http2"
	"google.golang.org/grpc/mem"
)

func TestLargeMessagesTakeTurns(t *testing.T) {
	const clients, window, large = 20, 8 * minPaced, minPaced
	for name, test := range map[string]struct {
		method   string
		size     int
		readable uint32  // bytes that each client accepts
		want     []int64 // encoded messages at first, and after each pacerPatience
	}{
		"clients that read":        {pb.Watch_Watch_FullMethodName, large, 2 * large, []int64{clients}},
		"clients that do not read": {pb.Watch_Watch_FullMethodName, large, 0, []int64{8, 16, clients}},
		"larger than the window":   {pb.Watch_Watch_FullMethodName, 2 * window, 0, []int64{4, 8}},
		"small events":             {pb.Watch_Watch_FullMethodName, large - 1, 0, []int64{clients}},
		"ordinary responses":       {pb.KV_Range_FullMethodName, large, 0, []int64{clients}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var encoded atomic.Int64
				s := newTestServer(t, func(c *Call) error {
					defer encoded.Add(1)
					return c.SendMsg(&Message{Data: mem.BufferSlice{make(mem.SliceBuffer, test.size)}})
				})
				s.pacer = newPacer(window)
				for range clients {
					connectRaw(t, s, http2.Setting{ID: http2.SettingInitialWindowSize, Val: test.readable}).call(t, test.method)
				}
				for turn, want := range test.want {
					synctest.Wait()
					if got := encoded.Load(); got != want {
						t.Errorf("%d messages are encoded in turn %d, want %d", got, turn, want)
					}
					time.Sleep(pacerPatience)
				}
			})
		})
	}
}
