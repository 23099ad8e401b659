package peer

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"
)

// A post is a message for a group on another member that does not pass through Dragonboat, whose one
// worker stands still during every fsync. Like a raft message it may be lost or arrive twice. Members
// say in the handshake that they take posts.

const (
	headerPosts = "X-Witan-Posts"

	maxUnsentPosts = 64 << 20    // bytes in one outbox; further posts are dropped
	outboxIdle     = time.Minute // after which the goroutine of an outbox ends; its lane stays open
)

// route names an outbox. Each has a lane of its own, so bulk delays no other post on a slow link.
type route struct {
	member uint64
	lane   lane
}

// outbox holds the posts for one route until its goroutine has sent them.
type outbox struct {
	frames []byte        // guarded by Transport.mu
	filled chan struct{} // has room for one signal
}

// Post sends the parts, joined, to Config.Receive of another member. It does not block. It returns
// false if that member is not known to take posts.
func (t *Transport) Post(member, shard uint64, parts ...[]byte) bool {
	return t.enqueue(route{member, urgentLane}, postFrame(shard, parts))
}

// PostBulk is Post for what may come in amounts that fill the link. Other posts pass it.
func (t *Transport) PostBulk(member, shard uint64, parts ...[]byte) bool {
	return t.enqueue(route{member, bulkLane}, postFrame(shard, parts))
}

func postFrame(shard uint64, parts [][]byte) []byte {
	frame := slices.Concat(append([][]byte{binary.AppendUvarint(make([]byte, frameHeader), shard)}, parts...)...)
	putFrameHeader(frame, framePost)
	return frame
}

// enqueue adds a frame to an outbox, if its member takes posts.
func (t *Transport) enqueue(to route, frame []byte) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed || !t.takesPosts[to.member] {
		return false
	}
	box := t.outboxes[to]
	if box == nil {
		box = &outbox{filled: make(chan struct{}, 1)}
		t.outboxes[to] = box
		go t.sendPosts(to, box)
	}
	if box.frames == nil {
		box.frames = frame
	} else if len(box.frames) < maxUnsentPosts {
		box.frames = append(box.frames, frame...)
	}
	select {
	case box.filled <- struct{}{}:
	default:
	}
	return true
}

// sendPosts empties an outbox until it is idle or the transport closes.
func (t *Transport) sendPosts(to route, box *outbox) {
	conn := messageConn{ctx: t.ctx, t: t, to: t.remote(to.member), posts: true}
	defer conn.Close()
	idle := time.NewTimer(outboxIdle)
	defer idle.Stop()
	for {
		expired := false
		select {
		case <-box.filled:
		case <-idle.C:
			expired = true
		case <-t.ctx.Done():
			return
		}
		t.mu.Lock()
		frames := box.frames
		if box.frames = nil; frames == nil && expired {
			delete(t.outboxes, to)
			t.mu.Unlock()
			return
		}
		t.mu.Unlock()
		if frames != nil {
			t.traffic.sent(to.member, frames, 1, conn.sendOrRedial(to.lane, frames))
		}
		idle.Reset(outboxIdle)
	}
}

// receivePost passes the payload of a frame on.
func (t *Transport) receivePost(in *inbound, payload []byte) error {
	shard, n := binary.Uvarint(payload)
	if n <= 0 || t.cfg.Receive == nil {
		return errors.New("peer: an unexpected post")
	}
	return t.cfg.Receive(in.from, in.claim, shard, payload[n:])
}
