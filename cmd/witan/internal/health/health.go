// Package health is the command that asks members or gateways whether they are ready.
package health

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
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/doctor"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

const (
	healthRetryPause = 200 * time.Millisecond
	maxHealthBody    = 64 << 10
)

// options are the flags of `witan health`.
type options struct {
	endpoints                 config.List
	live                      bool
	timeout, wait             time.Duration
	caFile, certFile, keyFile string
	clusterKey                string
	settings                  []string          // flags of the local member
	own                       *x509.Certificate // of certFile; set by client

	// Set by complete.
	cluster     config.List // WITANCTL_ENDPOINTS, if no setting names the local member
	roots       []*x509.Certificate
	systemRoots bool             // they count beside roots
	cert        *tls.Certificate // presented unless certFile is set
	serverName  string           // expected in the certificate; "" = the endpoint's host
}

// Command is `witan health`.
func Command() command.Command {
	return command.Command{
		Name:    "health",
		Summary: "check whether members or gateways are ready",
		Usage:   []string{"[--endpoints URL,URL] [--wait DURATION]"},
		Text: `The check succeeds only if all endpoints are healthy. Unless you pass --live, they must also
belong to the same cluster. A gateway is healthy even if its members are down, so use
witanctl doctor to check the cluster behind it.

Without --endpoints, the command checks the member on this machine. It reads the URL and the
TLS files from the member's environment variables. For a member that uses https, it can also
read them from /etc/witan/witan.conf or /etc/etcd/etcd.conf.

If the command finds no member settings, it also checks the https URLs in $WITANCTL_ENDPOINTS.
It does so only if the cluster at those URLs has a member on this machine.

For URLs from $WITANCTL_ENDPOINTS or --endpoints, the TLS files can also come from witanctl's
environment variables.`,
		Define: define,
	}
}

func define(flags *flag.FlagSet) command.Run {
	o := &options{timeout: 3 * time.Second}
	flags.Var(config.Adding{List: &o.endpoints}, "endpoints", "URLs to check; may be repeated")
	flags.BoolVar(&o.live, "live", false, "check only whether the process responds")
	flags.Func("timeout", "timeout for each request (default 3s)", command.Duration(&o.timeout))
	flags.Func("wait", "retry an unhealthy endpoint for up to this long, such as 1m", command.Duration(&o.wait))
	flags.StringVar(&o.caFile, "ca-file", "", "verify the members' certificates with the CAs in this file")
	flags.StringVar(&o.certFile, "cert-file", "", "client certificate to present")
	flags.StringVar(&o.keyFile, "key-file", "", "private key for --cert-file")
	flags.StringVar(&o.clusterKey, "cluster-key", "", "verify the members' certificates with this cluster key")
	flags.Func("address", "check the member that was started with this --address", func(host string) error {
		o.settings = []string{"--address", host}
		return nil
	})
	return o.run
}

func (o *options) run(ctx context.Context, call *command.Call) error {
	if err := o.validate(); err != nil {
		return err
	}
	if err := o.complete(call.Env, serviceFiles); err != nil {
		return err
	}
	client, err := o.client()
	if err != nil {
		return err
	}
	deadline := time.Now().Add(o.wait)
	if len(o.cluster) > 0 {
		warn := sync.OnceFunc(func() {
			command.Warn(call.Stderr, `found no member of WITANCTL_ENDPOINTS on this machine; for other machines, add --endpoints "$WITANCTL_ENDPOINTS"`)
		})
		retry(ctx, deadline, func() bool {
			found := o.findLocal(ctx, client, o.isLocal)
			if !found {
				warn()
			}
			return found
		})
	}
	results := make([]error, len(o.endpoints))
	isGateway := make([]bool, len(o.endpoints))
	var checks sync.WaitGroup
	for i, endpoint := range o.endpoints {
		checks.Go(func() { isGateway[i], results[i] = o.check(ctx, client, endpoint, deadline) })
	}
	checks.Wait()
	if !o.live {
		o.compare(ctx, client, results)
	}
	var status error
	for i, err := range results {
		if err != nil {
			fmt.Fprintf(call.Stdout, "%s is unhealthy: %v\n", o.endpoints[i], o.explain(err))
			status = command.StatusError(command.ExitFailed)
		} else {
			fmt.Fprintf(call.Stdout, "%s is healthy\n", o.endpoints[i])
		}
		if isGateway[i] {
			fmt.Fprintf(call.Stderr, "Only the gateway at %s was checked, and not its members or their quorum; for those, run witanctl doctor.\n", o.endpoints[i])
		}
	}
	return status
}

func (o *options) validate() error {
	if o.timeout <= 0 {
		return command.Usagef("--timeout must be more than 0")
	}
	for _, endpoint := range o.endpoints {
		if u, err := url.Parse(endpoint); err != nil || !isEndpoint(u) {
			return command.Usagef("--endpoints: %q is not a URL; write http://HOST:PORT or unix:///PATH", endpoint)
		}
	}
	return nil
}

func isEndpoint(u *url.URL) bool {
	if unixsocket.Is(u) {
		return unixsocket.Check(u) == nil
	}
	return u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}

// check asks an endpoint until it is healthy or the deadline has passed, and returns the last result.
func (o *options) check(ctx context.Context, client *http.Client, endpoint string, deadline time.Time) (isGateway bool, err error) {
	path := "/readyz?include=disk&verbose"
	if o.live {
		path = "/livez"
	}
	retry(ctx, deadline, func() bool {
		isGateway, err = askHealth(ctx, client, endpoint, path)
		return err == nil
	})
	return isGateway, err
}

// retry calls done until it returns true or the deadline has passed, and at least once.
func retry(ctx context.Context, deadline time.Time, done func() bool) {
	for !done() && time.Now().Before(deadline) {
		select {
		case <-time.After(healthRetryPause):
		case <-ctx.Done():
			return
		}
	}
}

// compare fails the results of the healthy endpoints if they belong to several clusters. Only the operator knows which is meant.
func (o *options) compare(ctx context.Context, client *http.Client, results []error) {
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

// probeReport is the body of /livez and /readyz.
type probeReport struct {
	Reasons []string
	Checks  []probeCheck // with ?verbose
}

type probeCheck struct{ Name string }

// gatewayCheck is the check of /readyz that only a gateway has.
var gatewayCheck = probeCheck{"members"}

// askHealth returns no error for status 200, and otherwise the server's reasons on one line. It recognizes a gateway
// only if that is healthy.
func askHealth(ctx context.Context, client *http.Client, endpoint, path string) (isGateway bool, _ error) {
	resp, err := askEndpoint(ctx, client, endpoint, path)
	if err != nil {
		return false, err
	}
	var report probeReport
	_ = json.Unmarshal(resp.Body, &report) // any other body has neither reasons nor checks
	if resp.Status == http.StatusOK {
		return slices.Contains(report.Checks, gatewayCheck), nil
	}
	if len(report.Reasons) > 0 {
		return false, errors.New(strings.Join(report.Reasons, "; "))
	}
	if line, _, _ := strings.Cut(string(resp.Body), "\n"); line != "" { // such as that the port speaks TLS
		return false, fmt.Errorf("%s answers %s: %.100q", resp.path, resp.statusLine, line)
	}
	return false, fmt.Errorf("%s answers %s", resp.path, resp.statusLine)
}
