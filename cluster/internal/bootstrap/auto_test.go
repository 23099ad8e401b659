package bootstrap

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/peer"
)

func TestOnlyAClusterOfOneSuggestsAnEarlierStart(t *testing.T) {
	for size, want := range map[int]bool{1: true, 3: false} {
		_, help := whyNotEmpty(nil, 0, &response{err: unrecognizedError{make([]peer.Member, size)}})
		if strings.Contains(help, "started once") != want || !strings.Contains(help, "DNS") {
			t.Errorf("%d members: %s", size, help)
		}
	}
}
