package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"

	"github.com/witan-kv/witan/internal/formats"
)

// The upgrade request of a raft connection.
const (
	raftPath     = "/raft"
	raftProtocol = formats.PeerProtocol
	headerURLs   = "X-Witan-Urls" // the sender's peer URLs, separated by commas
)

const (
	dialTimeout    = 2 * time.Second
	writeTimeout   = 10 * time.Second
	arrivalTimeout = time.Minute
	redialPause    = 100 * time.Millisecond

	slowestSync = 16 << 20 // bytes a second
)

var errNoAddress = errors.New("peer: the member has no known address")

// dial opens a raft connection to a member, trying its peer URLs in turn. A caller that asks for
// keepalives must read them. The connection ends with ctx, so that a member which closes does not wait
// for a slow link.
func (t *Transport) dial(ctx context.Context, member uint64, keepalives bool) (*outbound, error) {
	urls := t.cfg.Addresses(member)
	if len(urls) == 0 {
		return nil, fmt.Errorf("%w: %x", errNoAddress, member)
	}
	var failures []error
	for _, u := range urls {
		conn, err := t.dialURL(ctx, member, u, keepalives)
		if err == nil {
			return conn, nil
		}
		failures = append(failures, err)
	}
	return nil, errors.Join(failures...)
}

// Probe opens a raft connection to a member and closes it again. It returns nil if the member is
// reachable and both sides admit each other. To learn only whether a member responds, use Check.
func (t *Transport) Probe(ctx context.Context, member uint64) error {
	_, err := t.Ask(ctx, member)
	return err
}

// outbound is a raft connection to another member. keepalives says whether that member sends them.
type outbound struct {
	net.Conn
	url        string
	keepalives bool
	claim      *Claim
	room       int64       // see headerRoom
	release    func() bool // from the context of its dial
}

// Close implements net.Conn.
func (o *outbound) Close() error {
	o.release()
	return o.Conn.Close()
}

func (t *Transport) dialURL(ctx context.Context, member uint64, raw string, keepalives bool) (*outbound, error) {
	h := http.Header{"Connection": {"Upgrade"}, headerURLs: {strings.Join(t.cfg.URLs, ",")}}
	if keepalives {
		h.Set(headerKeepalive, "1")
	}
	var claim *Claim
	c, err := t.search(ctx, raw, member, http.MethodGet, raftPath, h, func(c *call) (found bool, err error) {
		if c.resp.StatusCode != http.StatusSwitchingProtocols {
			err = t.checkRefusal(c)
			verdict, ok := errors.AsType[*VerdictError](err)
			return ok && verdict.By == member, err
		}
		claim, err = c.transcript.claim(c.resp.Header)
		if err != nil {
			return false, err
		}
		err = t.admitIntact(member, claim)
		return err == nil, err
	})
	if err != nil {
		t.reportRefusal(member, err)
		return nil, err
	}
	t.noteSeen(c.resp.Header)
	release := context.AfterFunc(ctx, func() { c.conn.Close() })
	return &outbound{c.conn, raw, c.resp.Header.Get(headerKeepalive) != "", claim, parseRoom(c.resp.Header), release}, c.conn.SetDeadline(time.Time{})
}

// messageConn sends frames to one member, on lanes that outlast it. It is for one goroutine.
type messageConn struct {
	ctx   context.Context // ends its waits and writes
	t     *Transport
	to    *remote
	posts bool // it carries posts, and no raft messages
	buf   []byte

	link    *link       // that it last wrote to, or nil; the end of ctx closes it, which interrupts a write
	release func() bool // keeps ctx from closing link
}

// Close implements raftio.IConnection. Dragonboat calls it after an idle minute, so the lane stays open.
func (c *messageConn) Close() {
	if c.link != nil {
		c.release()
		c.link = nil
	}
}

// SendMessageBatch implements raftio.IConnection. If the connection has broken, it reconnects and
// sends the batch again; raft tolerates duplicates. While the member is unreachable, batches are
// dropped. It never returns an error, which would open Dragonboat's circuit breaker.
func (c *messageConn) SendMessageBatch(batch pb.MessageBatch) error {
	c.t.batches.Add(1)
	for rest := batch.Requests; len(rest) > 0; {
		n := fillFrame(rest)
		batch.Requests, rest = rest[:n], rest[n:]
		c.sendBatch(lane(batch.Requests[0].ShardID%raftLanes), batch)
	}
	return nil
}

// fullFrame is the size from which a frame takes no more messages. Dragonboat's batches have up to 64 MiB. As one
// frame on a slow link they would cause a long silence, and then a burst of responses.
const fullFrame = 256 << 10

// fillFrame returns how many of the messages go into the next frame.
func fillFrame(messages []pb.Message) (n int) {
	for size := 0; n < len(messages) && size < fullFrame; n++ {
		size += messages[n].SizeUpperLimit()
	}
	return n
}

func (c *messageConn) sendBatch(l lane, batch pb.MessageBatch) {
	now := time.Since(c.t.epoch)
	batch.Requests = c.t.filter.Send(batch.Requests, c.link != nil && c.link.alive(), now)
	if len(batch.Requests) == 0 {
		return
	}
	c.t.reportElections(batch.Requests)
	c.t.backlogs.sending(c.to.id, batch.Requests, now)
	need := frameHeader + batch.SizeUpperLimit()
	if cap(c.buf) < need {
		c.buf = make([]byte, need)
	}
	n, err := batch.MarshalTo(c.buf[frameHeader:need]) // pb.MustMarshalTo would move the batch to the heap
	if err != nil {
		panic(err)
	}
	frame := c.buf[:frameHeader+n]
	putFrameHeader(frame, frameMessages)
	c.t.appends.sending(c.to.id, &batch)
	sent := c.sendOrRedial(l, frame)
	c.t.appends.sent(c.to.id, &batch, sent)
	c.t.traffic.sent(c.to.id, frame, len(batch.Requests), sent)
	if cap(c.buf) > 1<<20 {
		c.buf = nil // a burst is over; do not hold its memory
	}
}

// sendOrRedial sends a frame, on a new connection if the present one turns out to be broken.
func (c *messageConn) sendOrRedial(l lane, frame []byte) bool {
	for range 2 {
		conn, err := c.to.connect(c.ctx, l)
		if err != nil || c.posts && !conn.claim.Posts {
			return false
		}
		if c.link != conn.link {
			c.Close()
			c.link, c.release = conn.link, context.AfterFunc(c.ctx, conn.close)
		}
		if conn.write(c.ctx, frame) {
			return true
		}
	}
	return false
}

// snapshotConn streams the chunks of one snapshot.
type snapshotConn struct {
	t     *Transport
	to    uint64
	conn  *outbound
	sent  int64 // bytes of the snapshot
	shard uint64

	observed observedSnapshot
}

// Close implements raftio.ISnapshotConnection. The written chunks still arrive: the receiver sends
// nothing, so the connection ends with a FIN and not with an RST.
func (c *snapshotConn) Close() {
	c.observed.finish(false)
	c.t.streams.CompareAndDelete(remoteReplica{c.to, c.shard}, c)
	c.conn.Close()
}

// SendChunk implements raftio.ISnapshotConnection.
func (c *snapshotConn) SendChunk(chunk pb.Chunk) error {
	// After an election or a late report of a failure, raft asks again while the end of a snapshot is on its way.
	c.shard = chunk.ShardID
	if sending, _ := c.t.streams.LoadOrStore(remoteReplica{c.to, c.shard}, c); sending != c {
		return errors.New("peer: the member is still receiving a snapshot")
	}
	c.count(&chunk)
	c.observed.add(c.t, c.to, &chunk, func() { c.conn.Close() })
	buf := make([]byte, frameHeader+chunk.Size())
	n := len(pb.MustMarshalTo(&chunk, buf[frameHeader:]))
	frame := buf[:frameHeader+n]
	putFrameHeader(frame, frameChunk)
	_, err := patientWriter{c.conn, c.conn.SetWriteDeadline}.Write(frame)
	c.t.traffic.sent(c.to, frame, 1, err == nil)
	if err == nil && chunk.IsLastChunk() {
		c.awaitArrival()
		c.observed.finish(true)
	}
	return err
}

// awaitArrival waits until the receiver has read all chunks, which it shows by closing the connection. On a
// slow link they stay in buffers for long, and raft would meanwhile send the snapshot again. The receiver also
// syncs the whole file only then.
func (c *snapshotConn) awaitArrival() {
	conn, ok := c.conn.Conn.(interface{ CloseWrite() error })
	if !ok || conn.CloseWrite() != nil {
		return
	}
	_ = c.conn.SetReadDeadline(time.Now().Add(arrivalTimeout + time.Duration(c.sent/slowestSync)*time.Second))
	_, _ = c.conn.Read(make([]byte, 1)) // raft finds out by itself if they were lost
}
