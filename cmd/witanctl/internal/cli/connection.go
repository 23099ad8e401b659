package cli

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/loneauth"
	"github.com/witan-kv/witan/internal/util/unixsocket"
	"github.com/witan-kv/witan/openapi/client"
)

const (
	// bulkTimeout is the least time that a member gets for a page, a batch or the start of a backup.
	bulkTimeout = 30 * time.Second
	// writeTimeout is longer than a member waits for a quorum, so that a write outlasts an election.
	writeTimeout = 10 * time.Second
	// idleTimeout is shorter than a member's, so that a write never meets a closing connection.
	idleTimeout  = 90 * time.Second
	maxIdleConns = 1024
	// warnInterval is the least time between two warnings about failed requests.
	warnInterval = 30 * time.Second
)

// Connection says how to reach a cluster. Its fields are the global flags of the same names.
type Connection struct {
	Endpoints                 []string
	DiscoverySRV              string
	InsecureDiscovery         bool
	NoSync                    bool
	CAFile, CertFile, KeyFile string
	ClusterKey                string
	Username, PasswordFile    string
	Timeout                   time.Duration
	Debug                     bool
	AllowStale                bool // --stale, which only some commands have; see BindStale

	// These are set only with --api 3.
	Password, Token                   string
	DiscoverySRVName                  string
	InsecureSkipVerify                bool
	RequireTLS                        bool // --insecure-transport=false
	AwaitStart                        bool // --dial-timeout is given, so an endpoint that rejects is tried for that long
	KeepAliveTime, KeepAliveTimeout   time.Duration
	MaxRequestBytes, MaxResponseBytes int
}

// Client connects as the global flags say. It may ask for a password, so ctx
// should have no deadline.
func (a *App) Client(ctx context.Context) (*client.Client, error) { return a.Connection.Dial(ctx, a) }

// BulkClient is Client for requests that give a member much work.
func (a *App) BulkClient(ctx context.Context) (*client.Client, error) {
	config, err := a.Connection.Config(ctx, a)
	if err != nil {
		return nil, err
	}
	config.Timeout = a.Connection.BulkTimeout()
	return client.New(config)
}

// BulkTimeout is how long a request that gives a member much work may take.
func (c Connection) BulkTimeout() time.Duration { return max(c.Timeout, bulkTimeout) }

// RetryingClient is Client for commands that repeat failed requests. It warns
// of the failures, so that an outage does not look like a busy lock.
func (a *App) RetryingClient(ctx context.Context) (*client.Client, error) {
	a.KeepRunning()
	config, err := a.Connection.Config(ctx, a)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	var warned time.Time
	config.OnFailure = func(err error) {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(warned) >= warnInterval {
			warned = time.Now()
			a.WarnOfFailure("Retrying: %v", err)
		}
	}
	return client.New(config)
}

// PatientClient is RetryingClient for a command that keeps running, and so waits for members that cannot be reached.
func (a *App) PatientClient(ctx context.Context) (*client.Client, error) {
	return AwaitMembers(ctx, a, a.RetryingClient)
}

// Do connects, and calls do with a context that ends after --total-timeout.
func (a *App) Do(ctx context.Context, do func(context.Context, *client.Client) error) error {
	c, err := a.Client(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := a.Bounded(ctx)
	defer cancel()
	return do(ctx, c)
}

// Dial returns a client made from Config.
func (c Connection) Dial(ctx context.Context, app *App) (*client.Client, error) {
	config, err := c.Config(ctx, app)
	if err != nil {
		return nil, err
	}
	config.WriteTimeout = writeTimeout
	return client.New(config)
}

// Config loads the credentials and finds the endpoints. Unless NoSync is set,
// it asks the cluster for its members.
func (c Connection) Config(ctx context.Context, app *App) (config client.Config, err error) {
	if c.Timeout < 0 {
		return config, Usagef("--timeout must not be negative")
	}
	if config.TLS, err = c.loadTLS(app); err != nil {
		return config, Plain(err)
	}
	if config.Username, config.Password, err = c.credentials(ctx, app); err != nil {
		return config, err
	}
	ctx, cancel := app.Bounded(ctx)
	defer cancel()
	if config.Endpoints, err = c.endpoints(ctx); err != nil {
		return config, err
	}
	for i, endpoint := range config.Endpoints {
		if app.V3() {
			endpoint = withScheme(endpoint, config.TLS)
		}
		config.Endpoints[i] = unbracketIPv4(endpoint)
	}
	config.Timeout, config.Transport = c.Timeout, c.transport(app, config.TLS)
	if c.followsPasswordFile() {
		config.Transport = passwordTransport{config.Transport, &passwordFile{app: app, name: c.PasswordFile, password: config.Password}}
	}
	config.AllowStale = c.AllowStale
	config.ServerMaxStale = app.IsEtcdctl()
	config.Endpoints, err = c.sync(ctx, app, config)
	if err == nil {
		c.debugf(app, "Cluster-Endpoints: %s", strings.Join(config.Endpoints, ", "))
	}
	return config, err
}

func (c Connection) transport(app *App, config *tls.Config) http.RoundTripper {
	transport := explainingTransport{unixsocket.NewTransport(&http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: c.Timeout}).DialContext,
		TLSClientConfig: config, IdleConnTimeout: idleTimeout, MaxIdleConnsPerHost: maxIdleConns,
	}), config}
	if c.Debug {
		return curlTransport{next: ownTableTransport{transport}, out: app.Stderr}
	}
	return ownTableTransport{transport}
}

// ownTableTransport makes v2's routes for users mean v2's table on every cluster. The commands choose the table themselves.
type ownTableTransport struct{ explainingTransport }

func (t ownTableTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if isAuthRoute(req) {
		req = req.Clone(req.Context())
		req.Header.Set(loneauth.TableHeader, "v2")
	}
	return t.explainingTransport.RoundTrip(req)
}

func isAuthRoute(req *http.Request) bool { return strings.Contains(req.URL.Path, "/v2/auth/") }

// sync returns the given endpoints, followed by the advertised ones. Keeping the
// given ones makes gateways, tunnels and mapped ports work without --no-sync. Advertised
// sockets are left out: they may be on other machines.
func (c Connection) sync(ctx context.Context, app *App, config client.Config) ([]string, error) {
	given, err := client.New(config)
	if err != nil {
		return nil, Usagef("%w", err)
	}
	if c.NoSync {
		return given.Endpoints(), nil
	}
	c.debugf(app, "start to sync cluster using endpoints(%s)", strings.Join(given.Endpoints(), ","))
	members, err := given.Members(ctx)
	if err != nil {
		return nil, Failf(ExitConnection, "%w", err)
	}
	endpoints := given.Endpoints()
	secure := strings.HasPrefix(endpoints[0], "https://") || strings.HasPrefix(endpoints[0], "unixs:")
	for _, m := range members {
		for _, u := range m.ClientURLs {
			usable := strings.HasPrefix(u, "https://") || !secure && strings.HasPrefix(u, "http://")
			if usable && !slices.Contains(endpoints, u) {
				endpoints = append(endpoints, u)
			}
		}
	}
	c.debugf(app, "got endpoints(%s) after sync", strings.Join(endpoints, ","))
	return endpoints, nil
}

func (c Connection) debugf(app *App, format string, args ...any) {
	if c.Debug {
		app.Warnf(format, args...)
	}
}

func (c Connection) endpoints(ctx context.Context) ([]string, error) {
	if c.DiscoverySRV != "" {
		return c.discover(ctx, net.DefaultResolver)
	}
	given := strings.Fields(strings.Join(c.Endpoints, " "))
	if c.ClusterKey != "" {
		return keyedEndpoints(given)
	}
	if len(given) > 0 {
		return given, nil
	}
	return strings.Split(defaultEndpoints, ","), nil
}

// discover looks the endpoints up in DNS (docs/internals/v2-contract.md §5.6).
func (c Connection) discover(ctx context.Context, resolver *net.Resolver) ([]string, error) {
	lookup := func(service, scheme string) (urls []string, err error) {
		if c.DiscoverySRVName != "" {
			service += "-" + c.DiscoverySRVName
		}
		_, records, err := resolver.LookupSRV(ctx, service, "tcp", c.DiscoverySRV)
		for _, r := range records {
			urls = append(urls, scheme+net.JoinHostPort(strings.TrimSuffix(r.Target, "."), strconv.Itoa(int(r.Port))))
		}
		return urls, err
	}
	urls, err := lookup("etcd-client-ssl", "https://")
	plain, _ := lookup("etcd-client", "http://")
	switch {
	case c.InsecureDiscovery && len(plain) > 0:
		return append(urls, plain...), nil
	case len(urls) > 0:
		return urls, nil
	case len(plain) > 0:
		err = fmt.Errorf("%s has no TLS; add --insecure-discovery to accept that", plain[0])
	}
	return nil, Failf(ExitConnection, "no usable SRV record in %s: %w", c.DiscoverySRV, err)
}
