package spelling

import "testing"

func TestNearest(t *testing.T) {
	known := []string{"name", "cors", "debug", "max-wals", "max-snapshots", "listen-peer-urls", "listen-client-urls"}
	for _, tt := range []struct{ word, want string }{
		{"naem", "name"},
		{"nam", "name"},
		{"NAME", "name"},
		{"listen_client_urls", "listen-client-urls"},
		{"ListenPeerURLs", "listen-peer-urls"},
		{"listen-client-url", "listen-client-urls"},
		{"max-wal", "max-wals"},
		{"port", ""},
		{"x", ""},
		{"something-else", ""},
	} {
		if got := Nearest(tt.word, known); got != tt.want {
			t.Errorf("Nearest(%q) = %q, want %q", tt.word, got, tt.want)
		}
	}
}
