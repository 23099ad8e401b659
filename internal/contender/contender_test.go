package contender

import "testing"

func TestIs(t *testing.T) {
	const id = "K3XQK3XQK3XQK3XQK3XQK3XQK3"
	for _, tt := range []struct {
		key        string
		ttl, lease int64
		want       bool
	}{
		{"/app/lock/" + id + "-15s", 3, 0, true},
		{"/app/lock/" + id + "-15s.limit-2", 3, 0, true},
		{"/app/lock/" + id + "-15s", 0, 0, false},
		{"/app/" + id + "-15s/session", 3, 0, false},
		{"/app/timeout-15s", 3, 0, false},
		{"/locks/job/_cooldown", 3, 0, true},
		{"/locks/job/_cooldown", 0, 0, false},
		{"job.cooldown", 0, 0x694d7a, true},
		{"job.cooldown", 0, 0, false},
		{"job/694d7a", 0, 0x694d7a, true},
		{"job/-694d7a", 0, -0x694d7a, true},
		{"job/694d7a", 3, 0x694d7b, false},
		{"job/694d7a", 0, 0, false},
		{"job/694d7a/address", 3, 0x694d7a, false},
		{"job/0", 0, 0, false},
	} {
		if got := Is(tt.key, tt.ttl, tt.lease); got != tt.want {
			t.Errorf("Is(%q, %d, %x) = %t", tt.key, tt.ttl, tt.lease, got)
		}
	}
}
