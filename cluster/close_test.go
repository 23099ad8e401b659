package cluster_test

import (
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// TestCloseDuringRequests is for the race detector. Without the lock in raftlog.Host, requests read
// fields that Close clears. The resulting crash is too rare to test for.
func TestCloseDuringRequests(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		n := c.Nodes[0]
		var started, ended sync.WaitGroup
		closed := make(chan struct{})
		for _, request := range []func(){func() { n.Status() }, func() { _ = n.Healthy(t.Context()) }} {
			started.Add(1)
			ended.Go(func() {
				for started.Done(); ; {
					for range 100 { // at the same instant as a step of Close
						request()
					}
					select {
					case <-closed:
						return
					case <-time.After(time.Millisecond):
					}
				}
			})
		}
		started.Wait()
		c.Stop(0)
		close(closed)
		ended.Wait()
		if n.Healthy(t.Context()) == nil {
			t.Error("a closed member says that it is healthy")
		}
	})
}
