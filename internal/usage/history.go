package usage

// largeHistory is more than the default history takes with values of 1 KiB, so ordinary clusters get no advice.
const largeHistory = 128 << 20

// HistoryDominates reports whether a history is large, and larger than the current keys.
func HistoryDominates(historyBytes, liveBytes int64) bool {
	return historyBytes >= largeHistory && historyBytes > liveBytes
}

// HistoryAdvice names the setting that limits the history, by API.
var HistoryAdvice = map[string]string{
	"v2": "To discard it now, or if it holds a deleted directory, see 'witanctl forget --help'. " +
		"To limit it, restart the members with a lower --event-history. Each key group keeps that many changes, so 100 keeps 100 MB of values of 1 MB.",
	"v3": "To discard it now, see 'witanctl compaction --help'. " +
		"To limit it, restart the members with, for example, --auto-compaction-mode=periodic --auto-compaction-retention=10m. " +
		"The first compaction then follows after that time.",
}
