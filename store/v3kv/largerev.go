package v3kv

import (
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// This file declares how a v3 revision that is too large to hold in memory gets from the store to a
// watcher's client, a few events at a time (watch/DESIGN.md).

// PartBytes is the size from which a part of a revision takes no further event.
const PartBytes = 64 << 10

// RevisionError stands for the events of a key range in a large revision. The store and a watcher return it as an error
// in place of those events, but only to a caller that has asked for that. It pins nothing, and may be shared.
type RevisionError struct {
	Number int64
	// Open pins the history until the Reader is closed, so that no compaction can break a response off. It fails
	// if the revision is compacted already.
	Open func(Filter) (Reader, error)
	// Filter is what the watcher that has returned the RevisionError wants.
	Filter Filter
}

func (r *RevisionError) Error() string {
	return fmt.Sprintf("revision %d must be read in parts", r.Number)
}

// Filter has the options of a watch that select events and their form.
type Filter struct{ NoPut, NoDelete, PrevKV bool }

// Reader reads the events of a large revision in their order. It is not safe for concurrent use.
type Reader interface {
	// Measure calls each with the size of every event's protocol buffer. It loads no large value.
	Measure(each func(size int)) error
	// Next returns the next part, of at most limit events. It is empty at the end.
	Next(limit int) ([]*mvccpb.Event, error)
	Close()
}

// Response is a WatchResponse whose events are read while it is sent. The SendMsg of each encoding takes it. After
// an error the stream must end, because the client may have a part of the message.
type Response struct {
	Rest       *pb.WatchResponse // without the events
	EventBytes int               // what the events add to its protocol buffer
	Events     int               // how many there are; at least 1
	From       Reader
}

// EachPart reads the events, and passes them to send until that fails.
func (r *Response) EachPart(send func([]*mvccpb.Event) error) error {
	for left := r.Events; ; {
		part, err := r.From.Next(left)
		if err != nil || len(part) == 0 {
			return err
		}
		left -= len(part)
		if err := send(part); err != nil {
			return err
		}
	}
}
