package status

import "testing"

func TestKeysThatTheUpgradeUnlists(t *testing.T) {
	for _, tt := range []struct {
		key, value string
		want       bool
	}{
		{"/services/web/a", "10.0.0.5:80", true},
		{"/services/web/image", "redis:7", true},
		{"/services/web/10.0.0.5:80", `{"weight":3}`, true},
		{"/services/web/a", `{"address":"10.0.0.5:80"}`, false},
		{"/services/web/timeout", "30s", false},
		{"/services/web/_config/image", "redis:7", false},
		{"/services/_retired/web", "a:1", false},
		{"/services/web", "a:1", false},
	} {
		if got := isUnlisted(tt.key, tt.value); got != tt.want {
			t.Errorf("%s = %s: got %v", tt.key, tt.value, got)
		}
	}
}
