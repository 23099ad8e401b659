package doctor

import (
	"context"
	"testing"
)

func TestFailedSearchForUnlistedKeysIsNoAllClear(t *testing.T) {
	if found := (Findings{}).WithUnlisted(nil, context.DeadlineExceeded); found.Count(Warning) != 1 {
		t.Errorf("after a timeout: %v", found)
	}
	if found := (Findings{}).WithUnlisted(nil, nil); len(found) != 0 {
		t.Errorf("without such keys: %v", found)
	}
}
