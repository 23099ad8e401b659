package peerhandler

import "github.com/witan-kv/witan/cluster/internal/catchup"

// BeginSnapshot implements peer.Replicas. Snapshots of the meta group are too small to follow.
func (h *Handler) BeginSnapshot(sending bool, member, shard, index uint64, abort func()) (chunk func([]byte), end func(complete bool)) {
	ended := func(complete bool) { h.Groups.Refusals.TransferEnded(sending, complete) }
	g := h.Groups.ByShard(shard)
	if g == nil {
		return nil, ended
	}
	if !sending {
		t := h.Groups.Transfers.Begin(catchup.Progress{Step: catchup.Receive, Group: g.Entry, Peer: member})
		return func(data []byte) { _, _ = t.Write(data) }, func(complete bool) { t.End(complete); ended(complete) }
	}
	t := h.Groups.Transfers.Begin(catchup.Progress{Step: catchup.Send, Group: g.Entry, Peer: member, Total: h.Groups.SnapshotBytes(g)})
	stop := h.Groups.WatchReceiver(g, member, abort)
	chunk = func(data []byte) {
		g.Followers.Receives(member, index)
		_, _ = t.Write(data)
	}
	return chunk, func(complete bool) {
		stop()
		ended(complete)
		if t.End(complete); !complete {
			g.Followers.Failed(member)
		}
	}
}

// PausesSnapshots implements peer.Replicas.
func (h *Handler) PausesSnapshots(member, shard uint64) bool {
	g := h.Groups.ByShard(shard)
	return g != nil && h.Groups.PausesSnapshots(g, member)
}
