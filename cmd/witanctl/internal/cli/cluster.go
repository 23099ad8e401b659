package cli

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net/http"

	"github.com/witan-kv/witan/openapi/client"
)

// maxProbeBytes is far more than the metrics of a member.
const maxProbeBytes = 16 << 20

// Cluster is a client that can also ask one particular member.
type Cluster struct {
	*client.Client
	app    *App
	config client.Config
}

// Cluster returns a client of the given endpoints. It sends no request, so it
// works when the cluster does not.
func (a *App) Cluster(ctx context.Context) (*Cluster, error) {
	connection := a.Connection
	connection.NoSync, connection.AllowStale = true, true
	config, err := connection.Config(ctx, a)
	if err != nil {
		return nil, err
	}
	c, err := client.New(config)
	config.Username = "" // probes need none, and an advertised URL may be without TLS
	return &Cluster{Client: c, app: a, config: config}, err
}

// prober returns a Cluster that is only good for Probe.
func (a *App) prober(c Connection, config *tls.Config) *Cluster {
	return &Cluster{app: a, config: client.Config{TLS: config, Timeout: c.Timeout, Transport: c.transport(a, config)}}
}

// ProbeResponse is the result of a probe.
type ProbeResponse struct {
	Status int
	Header http.Header
	Body   []byte
}

// Probe gets a path that needs no user from one endpoint, within
// --total-timeout. A response of any status is no error.
func (c *Cluster) Probe(ctx context.Context, endpoint, path string) (ProbeResponse, error) {
	ctx, cancel := c.app.Bounded(ctx)
	defer cancel()
	config := c.config
	config.Endpoints = []string{endpoint}
	one, err := client.New(config)
	if err != nil {
		return ProbeResponse{}, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, path, nil)
	if err != nil {
		return ProbeResponse{}, err
	}
	resp, err := one.Do(req)
	if unavailable, ok := errors.AsType[*client.UnavailableError](err); ok {
		err = unavailable.Errors[0]
	}
	if err != nil {
		return ProbeResponse{}, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxProbeBytes))
	return ProbeResponse{Status: resp.StatusCode, Header: resp.Header, Body: body}, err
}
