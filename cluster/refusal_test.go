package cluster_test

import (
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// Nobody can ask a new member why it does not catch up, so its leader tells.
func TestSenderShowsRefusedSnapshot(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const size = 256 << 20
		c := prepareJoinOnly(t, 2)
		c.Config(0).SnapshotCount = 10
		c.Restart(0)
		putMegabytes(t, c.Nodes[0], 12, 2)
		time.Sleep(10 * time.Second)
		disk := simtest.NewDisk(t, c.Config(1).DataDir, size)
		disk.Leave(int64(datadir.LowWater(2, size) / 2))
		c.Host(0).SetLink(c.Host(1), simtest.Link{BytesPerSecond: 20 << 20})
		joiner := begin(t, c, 1)
		positive := func(name string) {
			poll.Until(t, name+" is positive", func() bool { return sumGauge(t, c.Nodes[0], name) > 0 })
		}
		positive("witan_peer_snapshot_refused")
		disk.Leave(size)
		positive("witan_snapshot_transfer_bytes")
		positive("witan_snapshot_transfer_size_bytes")
		joiner.serves()
		poll.Until(t, "the refusal is over", func() bool { return sumGauge(t, c.Nodes[0], "witan_peer_snapshot_refused") == 0 })
	})
}
