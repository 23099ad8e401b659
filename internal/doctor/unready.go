package doctor

import "slices"

// markSlow corrects the reason of the members that are only slow. /readyz says "no quorum" of any read that takes
// too long, but the quorum is there if the member and most voters follow a leader.
func markSlow(members []*Member) {
	voters, led := 0, 0
	for _, m := range members {
		if m.IsLearner || m.State == StateUnstarted {
			continue
		}
		if voters++; m.hasLeaders() {
			led++
		}
	}
	for _, m := range members {
		if led > voters/2 && m.hasLeaders() && m.ready.fails("quorum") && m.ready.failsOnly("quorum", "disk") {
			m.Reason, m.leaderless = "it has a leader, but is too slow to confirm a read in time", false
		}
	}
}

func (m *Member) hasLeaders() bool {
	return m.metrics["witan_has_leader"] > 0 && !m.ready.fails("leader")
}

// checkUnready says what to do about a member that responds, but is not ready.
func (f *Findings) checkUnready(m *Member, members []*Member) {
	advice := "Read its log, and check that it can reach the peer URLs of the other members."
	slowDisk := func(m *Member) bool { return m.metrics["witan_recent_sync_seconds"] > maxFsyncSeconds }
	switch {
	case m.ready.failsOnly("disk") && m.metrics["witan_read_only"] > 0:
		return // checkResources reports it
	case m.ready.failsOnly("staying"):
		return // the warning about its removal has the advice
	case m.ready.fails("shutdown"):
		advice = "The member is shutting down. Start it again when it has stopped."
	case m.cutOff:
		advice = "The cluster has a quorum. Check the network between the peer URLs of this member and the leader; a warning below has the details."
	case slowDisk(m):
		advice = "Its disk is slow, so it confirms reads too late. Check what else uses that disk."
	case m.leaderless:
	case !m.ready.fails("quorum"):
		advice = "Read its log."
	case slices.ContainsFunc(members, slowDisk):
		advice = "It may be waiting for the slow disk of " + members[slices.IndexFunc(members, slowDisk)].label() + ". Check what else uses that disk."
	default:
		advice = "Check its CPU, its disk, and its network connection to the leader." + seeLoad
	}
	f.add(Problem, m.label()+" is not ready: "+m.Reason, advice)
}
