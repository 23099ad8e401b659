package recovery

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/offline"
)

func TestOnlySharedUsersProtectBothAPIs(t *testing.T) {
	for _, shared := range []bool{true, false} {
		var report strings.Builder
		printUsers(&report, "found", offline.UserReport{}, offline.UserReport{Users: 1, Enabled: true}, shared)
		if strings.Contains(report.String(), "enabled for both APIs") != shared {
			t.Errorf("shared users: %v, report:\n%s", shared, &report)
		}
	}
}
