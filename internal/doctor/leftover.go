package doctor

// ignoresInitialCluster returns 1 if data from an earlier start may keep the member out of the cluster that its flags
// list, 2 if that is likely, and otherwise 0.
func (m *Member) ignoresInitialCluster() float64 { return m.metrics["witan_initial_cluster_ignored"] }

// checkLeftover finds a machine that was started once by itself, and was then configured as one of several members.
func (f *Findings) checkLeftover(m *Member) {
	if m.ignoresInitialCluster() == 0 {
		return
	}
	severity := Warning
	if m.ignoresInitialCluster() > 1 {
		severity = Problem
	}
	grow := "add the other machines with witanctl member add"
	if urls := m.unstoredURLs(); urls != nil {
		grow = "run " + updateCommand(m, urls) + " and then " + grow
	}
	f.add(severity, m.label()+" is a cluster of its own, although its --initial-cluster lists other members",
		"Its data is from an earlier start without them, and the flag applies only to an empty data directory. "+
			"If you want to keep its keys and grow this cluster, "+grow+". "+
			"To make it a member of the listed cluster instead, stop it, move its data directory aside, and start it again.")
}
