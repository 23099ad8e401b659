package nodetest

import (
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// KeepLog records the log of a member. Call it before the member starts.
func KeepLog(c *clustertest.Cluster, i int) *simtest.Log {
	l := new(simtest.Log)
	c.Config(i).Logger = zerolog.New(l)
	return l
}
