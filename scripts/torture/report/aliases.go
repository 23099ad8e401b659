package report

import "cmp"

// ScenarioName returns the scenario that an alias stands for. Any other name is returned unchanged.
func ScenarioName(name string) string {
	aliases := map[string]string{
		"brim":        "compaction-disk-full",
		"coordinator": "coordinator-kill",
		"decay":       "bit-rot",
		"fsync":       "fsync-error",
		"full":        "disk-full",
		"gap":         "failover",
		"lost":        "disk-loss",
		"members":     "membership",
		"power":       "power-cut",
		"rootwatch":   "root-watch",
		"storm":       "nemesis",
		"upheaval":    "leader-removal",
	}
	return cmp.Or(aliases[name], name)
}

// FaultName is like ScenarioName for kinds and families of faults.
func FaultName(name string) string {
	aliases := map[string]string{
		"decay":   "bit-rot",
		"rot":     "bit-rot",
		"starved": "cpu",
		"thin":    "low-bandwidth",
		"visit":   "join-leave",
	}
	return cmp.Or(aliases[name], name)
}
