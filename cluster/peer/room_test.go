package peer

import (
	"slices"
	"sync/atomic"
	"testing"
)

func TestPartialSnapshotsAreAbandoned(t *testing.T) {
	for name, c := range map[string]struct {
		room     int64
		stored   uint64  // of four chunks of 100 bytes, none of which is the last
		tooLarge []int64 // what the sender is told
	}{
		"the transfer breaks off": {room: 1000, stored: 4},
		"it does not fit":         {room: 250, stored: 2, tooLarge: []int64{250}},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := pair(t)
			var room atomic.Int64
			room.Store(c.room)
			var tooLarge []int64
			a.cfg.TooLarge = func(_ uint64, room int64) { tooLarge = append(tooLarge, room) }
			b.mu.Lock() // a connection takes it before it reads the field
			b.cfg.SnapshotRoom = room.Load
			b.mu.Unlock()
			conn, err := a.GetSnapshotConnection(t.Context(), Target(bob))
			if err != nil {
				t.Fatal(err)
			}
			for id := range uint64(4) {
				chunk := chunkFrom(alice, bob, make([]byte, 100))
				chunk.ChunkId, chunk.FileChunkId = id, id
				if err := conn.SendChunk(chunk); err != nil {
					t.Fatal(err)
				}
				if id < c.stored {
					room.Add(-int64(len(receive(t, b.chunks).Data)))
				}
			}
			conn.Close()
			if end := receive(t, b.chunks); !end.IsLastChunk() || end.ChunkId != c.stored || len(end.Data) > 0 {
				t.Errorf("after %d chunks came number %d with %d bytes", c.stored, end.ChunkId, len(end.Data))
			}
			if !slices.Equal(tooLarge, c.tooLarge) {
				t.Errorf("the sender was told of the rooms %v, want %v", tooLarge, c.tooLarge)
			}
		})
	}
}
