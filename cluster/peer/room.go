package peer

import (
	"fmt"
	"net/http"
	"strconv"
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// A snapshot is streamed, so neither side knows its size in advance. The receiver rejects it at the
// first chunk that it could not install. It also names its room in the handshake, so that the sender can
// shorten its history for the next attempt. Earlier releases neither send nor read that header.
const (
	headerRoom = "X-Witan-Room" // Config.SnapshotRoom, on connections without keepalives

	// rejectionPause delays the end of a rejected transfer, because raft begins the next one at once.
	rejectionPause = 5 * time.Second
)

// parseRoom returns 0 if the header is missing.
func parseRoom(h http.Header) int64 {
	room, _ := strconv.ParseInt(h.Get(headerRoom), 10, 64)
	return room
}

// count calls Config.TooLarge when the snapshot passes three quarters of the receiver's room. That is
// early because the room may shrink during the transfer.
func (c *snapshotConn) count(chunk *pb.Chunk) {
	before, mark := c.sent, c.conn.room-c.conn.room/4
	if c.sent += int64(len(chunk.Data)); before < mark && c.sent >= mark && c.t.cfg.TooLarge != nil {
		c.t.cfg.TooLarge(chunk.ShardID, c.conn.room)
	}
}

// receiveChunk gives a valid chunk to Dragonboat if there is room for it.
func (t *Transport) receiveChunk(in *inbound, c *pb.Chunk) error {
	s, size := &in.snapshot, int64(len(c.Data))
	if t.cfg.SnapshotRoom != nil && size > t.cfg.SnapshotRoom() {
		t.rejectSnapshot(in)
		return fmt.Errorf("%w: no room for part %d", errSnapshotUnwanted, c.ChunkId)
	}
	if !t.chunks(*c) {
		return fmt.Errorf("%w: part %d", errSnapshotUnwanted, c.ChunkId)
	}
	s.observed.add(t, in.from, c, nil)
	if s.stored, s.partial = s.stored+1, s.partial+size; c.IsLastChunk() {
		s.partial = 0
		s.observed.finish(true)
	}
	return nil
}

func (t *Transport) rejectSnapshot(in *inbound) {
	if t.AllowLog(in.from) {
		t.cfg.Logger.Warn().Str("member", Target(in.from)).Int64("received", in.snapshot.partial).
			Msg("a snapshot was refused: the disk needs free space of twice its size; this member tries again, and at its start replaces outdated stores")
	}
	t.abandon(&in.snapshot)
	if t.cfg.NoRoom != nil {
		t.cfg.NoRoom()
	}
	select {
	case <-time.After(rejectionPause):
	case <-t.ctx.Done():
	}
}

// abandon makes Dragonboat delete a partial snapshot.
func (t *Transport) abandon(s *snapshotStream) {
	s.observed.finish(false)
	if s.partial == 0 {
		return
	}
	s.partial = 0
	t.chunks(s.checked.Abort(s.stored))
}
