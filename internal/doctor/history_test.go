package doctor

import (
	"strings"
	"testing"
)

func TestDominantHistoryNamesItsSetting(t *testing.T) {
	for _, tt := range []struct {
		metrics map[string]float64
		setting string
	}{
		{map[string]float64{"witan_history_bytes": 1 << 30, "witan_live_bytes": 1 << 20}, "--event-history"},
		{map[string]float64{"witan_v3_history_bytes": 1 << 30}, "--auto-compaction-retention"},
		{map[string]float64{"witan_history_bytes": 1 << 30, "witan_live_bytes": 2 << 30}, ""},
		{map[string]float64{"witan_history_bytes": 100 << 20}, ""},
		{map[string]float64{"witan_store_size_bytes": 1 << 30}, ""}, // an older release
	} {
		var f Findings
		f.checkHistories([]*Member{{}, {metrics: tt.metrics}, {metrics: tt.metrics}})
		if len(f) != min(len(tt.setting), 1) || len(f) == 1 && !strings.Contains(f[0].Advice, tt.setting) {
			t.Errorf("%v: found %v", tt.metrics, f)
		}
	}
}
