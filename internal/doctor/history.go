package doctor

import (
	"fmt"

	"github.com/dustin/go-humanize"

	"github.com/witan-kv/witan/internal/usage"
)

// checkHistories explains a store that is far larger than its keys. The members have nearly the same history, so
// only the first is named. It is a note, because a member shortens its history before the disk is full.
func (f *Findings) checkHistories(members []*Member) {
	for _, api := range []struct{ name, history, live string }{
		{"v2", "witan_history_bytes", "witan_live_bytes"},
		{"v3", "witan_v3_history_bytes", "witan_v3_live_bytes"},
	} {
		for _, m := range members {
			history := m.metrics[api.history]
			live := m.metrics[api.live]
			if usage.HistoryDominates(int64(history), int64(live)) {
				what := fmt.Sprintf("most of the %s data on %s is history: %s of %s",
					api.name, m.label(), humanize.IBytes(uint64(history)), humanize.IBytes(uint64(history+live)))
				f.add(Note, what, usage.HistoryAdvice[api.name]+" To see which keys change most often: witanctl du")
				break
			}
		}
	}
}
