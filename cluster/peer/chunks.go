package peer

import (
	"fmt"

	"github.com/lni/dragonboat/v4/raftio"
	pb "github.com/lni/dragonboat/v4/raftpb"

	"github.com/witan-kv/witan/cluster/internal/raftfilter"
)

// maxChunk is above the largest snapshot chunk that Dragonboat sends: 2 MiB plus a header, a
// checksum and the group's membership.
const maxChunk = 3 << 20

// snapshotStream is the progress of the one snapshot that a connection may carry.
type snapshotStream struct {
	checked raftfilter.Snapshot

	stored  uint64 // chunks that Dragonboat has taken
	partial int64  // their bytes, until the snapshot is complete or abandoned

	observed observedSnapshot
}

// checkChunk returns an error if a chunk names a wrong cluster, sender or receiver, or is invalid.
func (t *Transport) checkChunk(sender *caller, s *snapshotStream, c *pb.Chunk) error {
	if c.DeploymentId != t.cfg.Cluster || c.BinVer != raftio.TransportBinVersion || c.From != sender.from || c.ReplicaID != t.cfg.Self {
		return fmt.Errorf("peer: a snapshot from %x to %x came from %x", c.From, c.ReplicaID, sender.from)
	}
	return t.filter.CheckChunk(&s.checked, c)
}
