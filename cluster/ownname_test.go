package cluster_test

import (
	"testing"

	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestPodFindsAPeerAtItsOwnName(t *testing.T) {
	runWithDNS(t, func(t *testing.T) {
		p := startPods(t, "ours", 3)
		p.stop(0)
		p.stop(2)
		p.start(0, p.stop(1))
		p.running[0].waits(p.running[0].told, "leads back to this member", "DNS")
		p.start(1, simtest.Of(t).NewHost())
		p.check()
	})
}
