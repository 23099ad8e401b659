package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/doctor"
	"github.com/witan-kv/witan/internal/unixsocket"
)

const healthHelp = `witan health asks members or gateways whether they are ready to serve.

usage: witan health [--endpoints URL,URL] [--wait TIME] [--name=value …]

  --endpoints                    URLs to ask (default the local member)
  --address                      ask the member that has this --address
  --cluster-key                  verify members with this cluster key
  --live                         ask /livez instead of /readyz: only whether the process answers
  --timeout                      limit for one request (default 3s)
  --wait                         keep asking for this long, such as 1m (default ask once)
  --ca-file                      CA certificates to verify https endpoints with
  --cert-file                    client certificate
  --key-file                     key of the client certificate

It prints one line for each endpoint, and ends with status 1 unless all are healthy.
Without --live, they must also belong to one cluster.
The local member is found by the WITAN_* and ETCD_* variables and the configuration
file they name: the first of its listen-metrics-urls, or else of its listen-client-urls.
If that is https or unixs, the member's own certificate files or cluster key are used.
Without such variables it asks the https member of /etc/witan/witan.conf or
/etc/etcd/etcd.conf, or else the https URLs in WITANCTL_ENDPOINTS. For those URLs and for
--endpoints it also reads WITANCTL_CA_FILE, WITANCTL_CERT_FILE and WITANCTL_KEY_FILE.
`

const (
	healthRetryPause = 200 * time.Millisecond
	maxHealthBody    = 64 << 10
)

// healthOptions are the flags of `witan health`.
type healthOptions struct {
	endpoints                 config.List
	live                      bool
	timeout, wait             time.Duration
	caFile, certFile, keyFile string
	clusterKey                string
	settings                  []string          // flags of the local member
	own                       *x509.Certificate // of certFile; set by client

	// Set by complete.
	roots       []*x509.Certificate
	systemRoots bool             // they count beside roots
	cert        *tls.Certificate // presented unless certFile is set
	serverName  string           // expected in the certificate; "" = the endpoint's host
}

// runHealth is `witan health`.
func runHealth(ctx context.Context, args, env []string, stdout, stderr io.Writer) int {
	o, err := parseHealthOptions(args, env)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(stdout, healthHelp)
		return exitOK
	}
	if err != nil {
		return reportError(stderr, err)
	}
	client, err := o.client()
	if err != nil {
		return reportError(stderr, err)
	}
	results := make([]error, len(o.endpoints))
	var checks sync.WaitGroup
	for i, endpoint := range o.endpoints {
		checks.Go(func() { results[i] = o.check(ctx, client, endpoint) })
	}
	checks.Wait()
	if !o.live {
		o.compare(ctx, client, results)
	}
	status := exitOK
	for i, err := range results {
		if err != nil {
			fmt.Fprintf(stdout, "%s is unhealthy: %v\n", o.endpoints[i], o.explain(err))
			status = exitFailed
		} else {
			fmt.Fprintf(stdout, "%s is healthy\n", o.endpoints[i])
		}
	}
	return status
}

func parseHealthOptions(args, env []string) (*healthOptions, error) {
	o := &healthOptions{}
	s := flag.NewFlagSet("health", flag.ContinueOnError)
	s.SetOutput(io.Discard) // reportError prints the error
	s.Var(&o.endpoints, "endpoints", "")
	s.BoolVar(&o.live, "live", false, "")
	s.DurationVar(&o.timeout, "timeout", 3*time.Second, "")
	s.DurationVar(&o.wait, "wait", 0, "")
	s.StringVar(&o.caFile, "ca-file", "", "")
	s.StringVar(&o.certFile, "cert-file", "", "")
	s.StringVar(&o.keyFile, "key-file", "", "")
	s.StringVar(&o.clusterKey, "cluster-key", "", "")
	s.Func("address", "", func(host string) error {
		o.settings = []string{"--address", host}
		return nil
	})
	switch err := s.Parse(args); {
	case errors.Is(err, flag.ErrHelp):
		return nil, err
	case err != nil:
		return nil, &config.UsageError{Err: fmt.Errorf("%w; see witan health --help", err)}
	case s.NArg() > 0:
		return nil, &config.UsageError{Err: fmt.Errorf("%q is not a flag; write witan health --endpoints URL,URL", s.Arg(0))}
	case o.timeout <= 0:
		return nil, &config.UsageError{Err: errors.New("--timeout must be more than 0")}
	}
	for _, endpoint := range o.endpoints {
		if u, err := url.Parse(endpoint); err != nil || !isEndpoint(u) {
			return nil, &config.UsageError{Err: fmt.Errorf("--endpoints: %q is not a URL; write http://HOST:PORT or unix:///PATH", endpoint)}
		}
	}
	return o, o.complete(env, serviceFiles)
}

func isEndpoint(u *url.URL) bool {
	if unixsocket.Is(u) {
		return unixsocket.Check(u) == nil
	}
	return u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}

// check asks an endpoint until it is healthy or --wait has passed, and returns the last result.
func (o *healthOptions) check(ctx context.Context, client *http.Client, endpoint string) error {
	path := "/readyz?include=disk"
	if o.live {
		path = "/livez"
	}
	for deadline := time.Now().Add(o.wait); ; {
		err := askHealth(ctx, client, endpoint, path)
		if err == nil || !time.Now().Before(deadline) {
			return err
		}
		select {
		case <-time.After(healthRetryPause):
		case <-ctx.Done():
			return err
		}
	}
}

// compare fails the results of the healthy endpoints if they belong to several clusters. Only the operator knows which is meant.
func (o *healthOptions) compare(ctx context.Context, client *http.Client, results []error) {
	var healthy []string
	for i, err := range results {
		if err == nil {
			healthy = append(healthy, o.endpoints[i])
		}
	}
	split := doctor.Compare(ctx, func(ctx context.Context, endpoint string, q doctor.Question) (doctor.Response, error) {
		resp, err := askEndpoint(ctx, client, endpoint, q.Path)
		return resp.Response, err
	}, healthy).Err()
	for i, err := range results {
		results[i] = cmp.Or(err, split)
	}
}

// healthResponse is a response with the texts that an error quotes.
type healthResponse struct {
	doctor.Response
	path, statusLine string
}

// askEndpoint gets a path. A response of any status is no error.
func askEndpoint(ctx context.Context, client *http.Client, endpoint, path string) (healthResponse, error) {
	u, err := url.Parse(strings.TrimSuffix(endpoint, "/"))
	if err != nil {
		return healthResponse{}, err
	}
	req, err := unixsocket.NewGet(ctx, u, path)
	if err != nil {
		return healthResponse{}, err
	}
	resp, err := client.Do(req)
	if err != nil {
		return healthResponse{}, errors.Unwrap(err) // always a *url.Error, which would repeat the endpoint
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(io.LimitReader(resp.Body, maxHealthBody)) // the status says enough without it
	return healthResponse{doctor.Response{Status: resp.StatusCode, Header: resp.Header, Body: body}, req.URL.Path, resp.Status}, nil
}

// askHealth returns nil for status 200, and otherwise the server's reasons on one line.
func askHealth(ctx context.Context, client *http.Client, endpoint, path string) error {
	resp, err := askEndpoint(ctx, client, endpoint, path)
	if err != nil || resp.Status == http.StatusOK {
		return err
	}
	var response struct{ Reasons []string }
	if json.Unmarshal(resp.Body, &response) != nil || len(response.Reasons) == 0 {
		if line, _, _ := strings.Cut(string(resp.Body), "\n"); line != "" { // such as that the port speaks TLS
			return fmt.Errorf("%s answers %s: %.100q", resp.path, resp.statusLine, line)
		}
		return fmt.Errorf("%s answers %s", resp.path, resp.statusLine)
	}
	return errors.New(strings.Join(response.Reasons, "; "))
}
