package doctor

import (
	"fmt"
	"slices"

	"github.com/dustin/go-humanize"
)

// roomForSnapshots estimates the free space that a new member needs to receive and install the stores of m.
func (m *Member) roomForSnapshots() uint64 {
	size := m.metrics["witan_v3_live_bytes"] + m.metrics["witan_v3_history_bytes"]
	for _, s := range seriesOf(m.metricsText, "witan_store_size_bytes") {
		if s.labels["group"] != "flat" {
			size += s.value
		}
	}
	return uint64(2*size + m.metrics["witan_disk_required_bytes"])
}

// checkRoomForReplacement warns while there is still time. The usual replacement keeps the old data on the same disk.
func (f *Findings) checkRoomForReplacement(m *Member, members []*Member) {
	free, needed := uint64(m.metrics["witan_disk_free_bytes"]), m.roomForSnapshots()
	if len(members) == 1 || free == 0 || free >= needed || m.metrics["witan_read_only"] > 0 {
		return
	}
	where, advice := "beside its old data", "Enlarge the disk or delete keys. If you must replace the member before then, first move its old data directory to another disk."
	if free+m.SizeBytes < needed {
		where, advice, free = "even without its old data", "Enlarge the disk or delete keys.", free+m.SizeBytes
	}
	f.add(Warning, fmt.Sprintf("a replacement of %s may not fit its disk %s: a snapshot needs about %s, and would find %s",
		m.label(), where, humanize.IBytes(needed), humanize.IBytes(free)), advice+seeSizes)
}

// refusedSender returns a member whose snapshots m refuses for lack of room, or nil.
func refusedSender(m *Member, members []*Member) *Member {
	for _, sender := range members {
		refuses := func(s series) bool { return s.labels["peer_id"] == m.ID && s.value > 0 }
		if slices.ContainsFunc(seriesOf(sender.metricsText, "witan_peer_snapshot_refused"), refuses) {
			return sender
		}
	}
	return nil
}

// roomHint is advice for a member that seems never to have started. It may have exited with a full disk, unless there is little data.
func roomHint(members []*Member) string {
	const little = 64 << 20
	for _, m := range members {
		if needed := m.roomForSnapshots(); needed > uint64(m.metrics["witan_disk_required_bytes"])+little {
			return "If it exited while joining, check its disk: it needs about " + humanize.IBytes(needed) + " free. "
		}
	}
	return ""
}
