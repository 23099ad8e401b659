package archive

import (
	"strings"
	"testing"
	"time"
)

// "a24h" is a stretch of 24 hours in chain a. Two days are kept.
func TestRetained(t *testing.T) {
	for _, tt := range []struct{ name, all, want string }{
		{"new", "a0s", "a0s"},
		{"steady", "a25h a24h a24h a0s", "a24h a24h a0s"},
		{"restarts", "a25h a24h a9h b9h c9h d0s", "a24h a9h b9h c9h d0s"},
		{"crash loop", "a24h a24h a3h b5s c1s d6s e2s f7s g0s h0s", "a24h a24h a3h b5s d6s f7s g0s h0s"},
		{"a chain keeps its end", "a24h a1s b2h c1h d2h e2h f2h g2h h0s", "a24h a1s b2h d2h e2h f2h g2h h0s"},
		{"a long stretch counts once", "a25h a24h b999h c0s", "a24h b999h c0s"},
	} {
		var all []stretch
		fields := strings.Fields(tt.all)
		for i, f := range fields {
			length, _ := time.ParseDuration(f[1:])
			all = append(all, stretch{Name{Chain: Chain{Number: uint64(f[0])}, Seq: uint64(i)}, length})
		}
		var got []string
		for _, s := range retained(all, 2, 24*time.Hour) {
			got = append(got, fields[s.base.Seq])
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: kept %v, want %s", tt.name, got, tt.want)
		}
	}
}
