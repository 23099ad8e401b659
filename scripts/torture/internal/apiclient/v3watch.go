package apiclient

import (
	"context"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// progressInterval is how often Follow asks for progress.
const progressInterval = 100 * time.Millisecond

// CompactedError ends a watch whose next revision is compacted.
type CompactedError struct{ Revision int64 }

func (e *CompactedError) Error() string { return fmt.Sprintf("compacted at revision %d", e.Revision) }

// Follow watches the keys with a prefix from a revision on, with their previous values, and keeps asking
// for progress. It calls visit with each response but the first, until that returns false.
func (c *V3) Follow(ctx context.Context, prefix string, from int64, visit func(history.WatchResponse) bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := c.Watch(ctx)
	if err != nil {
		return err
	}
	key, end := Prefix(prefix)
	go func() {
		request := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
			CreateRequest: &pb.WatchCreateRequest{Key: key, RangeEnd: end, StartRevision: from, PrevKv: true},
		}}
		for stream.Send(request) == nil { // Recv has the reason of a failure
			request = &pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}}
			time.Sleep(progressInterval)
		}
	}()
	for {
		r, err := stream.Recv()
		switch {
		case err != nil:
			return err
		case r.CompactRevision != 0:
			return &CompactedError{r.CompactRevision}
		case r.Canceled:
			return fmt.Errorf("the watch was cancelled: %s", r.CancelReason)
		case r.Created:
			continue
		}
		got := history.WatchResponse{Revision: r.GetHeader().GetRevision()}
		for _, e := range r.Events {
			got.Changes = append(got.Changes, history.Change{KV: KV(e.Kv), Prev: KV(e.PrevKv)})
		}
		if !visit(got) {
			return nil
		}
	}
}
