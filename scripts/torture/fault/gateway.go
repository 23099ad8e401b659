package fault

import (
	"context"
	"errors"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
)

// gatewayFaults kill the gateway that some clients of the uses go through.
func gatewayFaults() family {
	return family{
		name: "gateway",
		possible: func(c *harness.Config) error {
			if !c.Uses {
				return errors.New("they need --uses")
			}
			return nil
		},
		kinds: []kind{{name: "kill-gateway", weight: 3, low: 50 * time.Millisecond, high: time.Second, inject: injectKillGateway}},
	}
}

func injectKillGateway(_ context.Context, nem *Nemesis) (healFunc, error) {
	gateway := nem.Cluster.Gateway
	if !gateway.Running() {
		return nil, errSkipped
	}
	nem.Logf("kill the gateway")
	return func(context.Context) error { return gateway.Start() }, gateway.Kill()
}
