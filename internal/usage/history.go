package usage

// largeHistory is more than the default history takes with values of 1 KiB, so ordinary clusters get no advice.
const largeHistory = 128 << 20

// HistoryDominates reports whether a history is large, and larger than the current keys.
func HistoryDominates(historyBytes, liveBytes int64) bool {
	return historyBytes >= largeHistory && historyBytes > liveBytes
}

// HistoryAdvice names the setting that limits the history, by API.
var HistoryAdvice = map[string]string{
	"v2": "To limit it, restart the members with --event-history below the number of changes that du shows. To discard it once, see 'witanctl forget --help'.",
	"v3": "To limit it, restart the members with, for example, --auto-compaction-mode=periodic --auto-compaction-retention=10m. To discard it once, see 'witanctl compaction --help'.",
}
