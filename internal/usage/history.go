package usage

// largeHistory is more than the default history takes with values of 1 KiB, so ordinary clusters get no advice.
const largeHistory = 128 << 20

// HistoryDominates reports whether a history is large, and larger than the current keys.
func HistoryDominates(historyBytes, liveBytes int64) bool {
	return historyBytes >= largeHistory && historyBytes > liveBytes
}

// HistoryAdvice names the setting that limits the history, by API.
var HistoryAdvice = map[string]string{
	"v2": "To keep fewer old values, restart the members with a lower --event-history.",
	"v3": "To keep fewer old values, restart the members with a short --auto-compaction-retention, such as 10m.",
}
