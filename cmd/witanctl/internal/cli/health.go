package cli

import (
	"context"
	"fmt"

	"github.com/witan-kv/witan/internal/doctor"
)

// EndpointHealth is what endpoint health says about one endpoint, through either API.
type EndpointHealth struct {
	Endpoint string `json:"endpoint"`
	Health   bool   `json:"health"`
	Took     string `json:"took"`
	Error    string `json:"error,omitempty"`
}

// PrintHealth writes etcdctl's line, for an unhealthy endpoint to standard error.
func (a *App) PrintHealth(h EndpointHealth) {
	if h.Health {
		fmt.Fprintf(a.Stdout, "%s is healthy: successfully committed proposal: took = %s\n", a.Name(h.Endpoint), h.Took)
	} else {
		a.Warnf("%s is unhealthy: failed to commit proposal: %s", h.Endpoint, h.Error)
	}
}

// Ask is a doctor.AskFunc.
func (c *Cluster) Ask(ctx context.Context, endpoint string, q doctor.Question) (doctor.Response, error) {
	if q.AsGuest {
		c = c.AsGuest()
	}
	response, err := c.Probe(ctx, endpoint, q.Path)
	return doctor.Response(response), err
}

// GivenEndpoints is Endpoints, or nil if those are the defaults, of which only one need respond.
func (c *Cluster) GivenEndpoints() []string {
	if len(c.app.Connection.Endpoints) == 0 && c.app.Connection.DiscoverySRV == "" {
		return nil
	}
	return c.Endpoints()
}

// WarnOfSeveralClusters compares the healthy endpoints. It only warns, because etcdctl judges each endpoint alone.
func (a *App) WarnOfSeveralClusters(ctx context.Context, probe func(ctx context.Context, endpoint, path string) (ProbeResponse, error), results []EndpointHealth) {
	var healthy []string
	for _, h := range results {
		if h.Health {
			healthy = append(healthy, h.Endpoint)
		}
	}
	ask := func(ctx context.Context, endpoint string, q doctor.Question) (doctor.Response, error) {
		response, err := probe(ctx, endpoint, q.Path)
		return doctor.Response(response), err
	}
	if err := doctor.Compare(ctx, ask, healthy).Err(); err != nil {
		a.Warnf("Warning: %v", err)
	}
}
