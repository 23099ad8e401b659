package failover

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// gatewayCaller is a client whose only endpoint is a gateway.
type gatewayCaller struct {
	caller
	gateway *procs.Cluster
	list    *httptest.Server
}

func throughGateway(c Config, dial dialer) func(context.Context, *front) (caller, error) {
	return func(ctx context.Context, f *front) (caller, error) {
		g := &gatewayCaller{list: serveMemberList(f.endpoints())}
		err := g.start(ctx, c, f.endpoints()[0])
		if err == nil {
			g.caller, err = dial(ctx, []string{g.gateway.Members[0].Client})
		}
		if err != nil {
			return nil, errors.Join(err, g.close())
		}
		return g, nil
	}
}

// serveMemberList stands in for a peer port, and names the relays as the members' client URLs.
func serveMemberList(endpoints []string) *httptest.Server {
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var members []map[string][]string
		for _, endpoint := range endpoints {
			members = append(members, map[string][]string{"peerURLs": {"http://" + r.Host}, "clientURLs": {endpoint}})
		}
		_ = json.NewEncoder(w).Encode(members) // fails only if the gateway is gone
	}))
}

// start starts gateways until one has chosen the leader, because each orders the members at random.
func (g *gatewayCaller) start(ctx context.Context, c Config, leader string) error {
	dir, err := os.MkdirTemp(c.Dir, "gateway")
	if err != nil {
		return err
	}
	args := func(m *procs.Member) []string {
		return []string{"--proxy=on", "--data-dir", m.DataDir, "--listen-client-urls", m.Client, "--initial-cluster", "list=" + g.list.URL}
	}
	if g.gateway, err = procs.New(procs.Config{Binary: c.Gateway, Members: 1, Dir: dir, Args: args}); err != nil {
		return err
	}
	for process := g.gateway.Members[0]; ; {
		if err := process.Start(); err != nil {
			return err
		}
		chosen, err := chosenMember(ctx, process)
		if err != nil || chosen == leader {
			return err
		}
		if err := process.Kill(); err != nil {
			return err
		}
	}
}

// chosenMember returns the URL that a gateway tries first.
func chosenMember(ctx context.Context, gateway *procs.Member) (url string, _ error) {
	var order struct{ Endpoints []string }
	err := gateway.Await(ctx, 10*time.Millisecond, func(ctx context.Context) error {
		if err := gateway.GetJSON(ctx, "/v2/config/local/proxy", &order); err != nil {
			return err
		}
		if len(order.Endpoints) == 0 {
			return errors.New("it knows no member")
		}
		return nil
	})
	if err != nil {
		return "", gateway.WithLog(err)
	}
	return order.Endpoints[0], nil
}

func (g *gatewayCaller) close() (err error) {
	if g.caller != nil {
		err = g.caller.close()
	}
	if g.gateway != nil {
		g.gateway.Close()
	}
	g.list.Close()
	return err
}
