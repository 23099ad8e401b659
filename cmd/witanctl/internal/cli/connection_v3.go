package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/metadata"

	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/util/shell"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

const defaultV3Endpoint = "127.0.0.1:2379"

// reconnect is how soon a lost connection is made again. gRPC's own pauses grow to two minutes.
var reconnect = backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 2 * time.Second}

// V3Client connects to the v3 API as the global flags say. It may ask for a password, so
// ctx should have no deadline. The caller closes the client.
func (a *App) V3Client(ctx context.Context) (*clientv3.Client, error) {
	return a.Connection.DialV3(ctx, a)
}

// DoV3 is Do for the v3 API.
func (a *App) DoV3(ctx context.Context, do func(context.Context, *clientv3.Client) error) error {
	c, err := a.V3Client(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := a.Bounded(ctx)
	defer cancel()
	return do(ctx, c)
}

// DialV3 returns a client that has reached one of the endpoints and has logged in. It outlives
// ctx, so that a command can clean up after Ctrl-C. Its calls wait for a lost connection to
// come back, and so need a deadline.
func (c Connection) DialV3(ctx context.Context, app *App) (*clientv3.Client, error) {
	dialer, err := c.V3Dialer(ctx, app)
	if err != nil {
		return nil, err
	}
	return dialer.Dial(ctx, dialer.Endpoints...)
}

// V3Dialer has the credentials for any number of connections to the v3 API.
type V3Dialer struct {
	Endpoints []string // as the user wrote them

	app        *App
	connection Connection
	config     clientv3.Config
}

// V3Dialer loads the credentials and finds the endpoints. It sends no request.
func (c Connection) V3Dialer(ctx context.Context, app *App) (_ *V3Dialer, err error) {
	if c.Timeout < 0 {
		return nil, Usagef("--timeout must not be negative")
	}
	d := &V3Dialer{app: app, connection: c, Endpoints: []string{defaultV3Endpoint}, config: clientv3.Config{
		Context: context.WithoutCancel(ctx), Logger: zap.NewNop(), Token: c.Token,
		DialTimeout:          c.Timeout + max(app.TotalTimeout, writeTimeout), // it covers the login
		DialKeepAliveTime:    cmp.Or(c.KeepAliveTime, defaultKeepAliveTime),
		DialKeepAliveTimeout: max(cmp.Or(c.KeepAliveTimeout, defaultKeepAliveTimeout), c.Timeout),
		MaxCallSendMsgSize:   cmp.Or(c.MaxRequestBytes, c.MaxResponseBytes, math.MaxInt32),
		MaxCallRecvMsgSize:   c.MaxResponseBytes,
	}}
	if d.config.TLS, err = c.loadTLS(app); err != nil {
		return nil, Failf(app.exitCode(ExitFailure, ExitBadArgs), "%w", err)
	}
	if c.Token == "" {
		if d.config.Username, d.config.Password, err = c.credentials(ctx, app); err != nil {
			return nil, err
		}
	}
	if c.DiscoverySRV != "" || strings.TrimSpace(strings.Join(c.Endpoints, "")) != "" {
		ctx, cancel := app.Bounded(ctx)
		defer cancel()
		d.Endpoints, err = c.endpoints(ctx)
	}
	for i, endpoint := range d.Endpoints {
		if strings.Contains(endpoint, "://") { // gRPC accepts brackets in HOST:PORT, which commands print as given
			d.Endpoints[i] = unbracketIPv4(endpoint)
		}
	}
	return d, err
}

// Dial is DialV3 for the given endpoints.
func (d *V3Dialer) Dial(ctx context.Context, endpoints ...string) (*clientv3.Client, error) {
	if err := checkEndpoints(endpoints); err != nil {
		return nil, err
	}
	// clientv3 logs in before it returns the client, and would wait for its time-out.
	var once sync.Once
	var unreachable error
	reach := func(conn *grpc.ClientConn) error {
		once.Do(func() { unreachable = d.await(ctx, conn, endpoints) })
		return unreachable
	}
	config := d.config
	config.Endpoints = endpoints
	config.DialOptions = []grpc.DialOption{
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: reconnect, MinConnectTimeout: max(d.connection.Timeout, writeTimeout)}),
		// The clients of single services, such as clientv3.RetryAuthClient, pass none of the client's options.
		grpc.WithDefaultCallOptions(grpc.WaitForReady(true), grpc.MaxCallRecvMsgSize(cmp.Or(config.MaxCallRecvMsgSize, math.MaxInt32))),
		grpc.WithChainUnaryInterceptor(func(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
			if err := reach(conn); err != nil {
				return err
			}
			d.connection.debugf(d.app, "gRPC call: %s", method)
			return invoke(ctx, method, req, reply, conn, opts...)
		}, d.explainRepeats(len(endpoints)), skipLeaderless(len(endpoints))),
		grpc.WithChainStreamInterceptor(ProbeWatches(d.app.Warnf)),
	}
	if config.Username != "" && d.connection.followsPasswordFile() {
		file := &passwordFile{app: d.app, name: d.connection.PasswordFile, password: config.Password}
		config.DialOptions = append(config.DialOptions, grpc.WithChainUnaryInterceptor(file.interceptLogin))
	}
	if config.TLS != nil && config.TLS.ServerName != "" {
		// gRPC ignores ServerName, and would check the certificate against the host that DNS has named.
		config.DialOptions = append(config.DialOptions, grpc.WithAuthority(config.TLS.ServerName))
	}
	c, err := interruptible(ctx, func() (*clientv3.Client, error) { return clientv3.New(config) })
	if err != nil {
		return nil, Failf(ExitConnection, "%w", err)
	}
	if err := reach(c.ActiveConnection()); err != nil {
		c.Close()
		// etcdctl v3 notices only at its first request.
		return nil, Failf(d.app.exitCode(ExitConnection, ExitFailure), "%w", err)
	}
	return c, nil
}

// explainRepeats returns an interceptor that prints why the client keeps repeating a call, once every endpoint has had
// its turn. The client itself would report only its time-out.
func (d *V3Dialer) explainRepeats(endpoints int) grpc.UnaryClientInterceptor {
	var inARow atomic.Int64
	var once sync.Once
	return func(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
		var trailer metadata.MD
		err := invoke(ctx, method, req, reply, conn, append(slices.Clip(opts), grpc.Trailer(&trailer))...)
		if cause := trailer[apierror.CauseTrailer]; cause == nil {
			inARow.Store(0)
		} else if inARow.Add(1) > int64(endpoints) {
			once.Do(func() { d.app.WarnOfFailure("Trying again: %s", shell.Printable(cause[0])) })
		}
		return err
	}
}

// skipLeaderless returns an interceptor for the calls with which a waiter takes and releases its lock. gRPC uses the
// endpoints in turn, so without it, every few calls would wait for the timeout of a member that is cut off.
// The last attempt requires no leader, and so outlasts an election.
func skipLeaderless(endpoints int) grpc.UnaryClientInterceptor {
	return func(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
		if method == pb.KV_Range_FullMethodName || method == pb.Lease_LeaseRevoke_FullMethodName {
			for range endpoints - 1 {
				if err := invoke(clientv3.WithRequireLeader(ctx), method, req, reply, conn, opts...); !errors.Is(err, rpctypes.ErrGRPCNoLeader) {
					return err
				}
			}
		}
		return invoke(ctx, method, req, reply, conn, opts...)
	}
}

func checkEndpoints(endpoints []string) error {
	if len(endpoints) == 0 {
		return errors.New("there is no endpoint")
	}
	for _, endpoint := range endpoints {
		if !strings.Contains(endpoint, "://") {
			continue
		}
		if u, err := url.Parse(endpoint); err != nil || !slices.Contains([]string{"http", "https", "unix", "unixs"}, u.Scheme) {
			return Usagef("--endpoints: %q is neither HOST:PORT nor an http or https URL", endpoint)
		}
	}
	return nil
}

// await waits until one endpoint is connected, or all have failed.
func (d *V3Dialer) await(ctx context.Context, conn *grpc.ClientConn, endpoints []string) error {
	timeout := cmp.Or(d.connection.Timeout, writeTimeout)
	dialing, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn.Connect()
	for {
		state := conn.GetState()
		failed := state == connectivity.TransientFailure
		switch {
		case state == connectivity.Ready:
			return nil
		case (!failed || d.connection.AwaitStart) && conn.WaitForStateChange(dialing, state):
		case ctx.Err() != nil:
			return ctx.Err()
		case failed:
			return d.diagnose(ctx, endpoints)
		default:
			return notServingError{fmt.Errorf("no answer from %s within %v; check --endpoints, or try a longer --dial-timeout", strings.Join(endpoints, ", "), timeout)}
		}
	}
}

// diagnose says why no endpoint can be connected. gRPC keeps only the text of
// its errors, so it asks again with HTTP, whose errors have hints.
func (d *V3Dialer) diagnose(ctx context.Context, endpoints []string) error {
	var errs []error
	for _, endpoint := range endpoints {
		response, err := d.Probe(ctx, endpoint, "/version")
		if err != nil {
			err = unreachableError{err}
		} else {
			err = notServingError{fmt.Errorf("%s speaks no gRPC, and answers HTTP with %d %.100q; check that it is a client URL, and http or https. "+
				"A server that is out of memory also closes gRPC connections, which 'witanctl doctor' would report",
				endpoint, response.Status, strings.TrimSpace(string(response.Body)))}
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// Probe is Cluster.Probe for an endpoint of v3.
func (d *V3Dialer) Probe(ctx context.Context, endpoint, path string) (ProbeResponse, error) {
	return d.app.prober(d.connection, d.config.TLS).Probe(ctx, d.URL(endpoint), path)
}

// unreachableError is why an endpoint of the v3 API cannot be connected.
type unreachableError struct{ error }

func (e unreachableError) Unwrap() error { return e.error }

// URL adds the scheme that an endpoint without one has in v3: https if any flag asks for TLS.
// As in etcd's client, such a flag also turns unix into unixs.
func (d *V3Dialer) URL(endpoint string) string {
	return withScheme(unbracketIPv4(endpoint), d.config.TLS)
}

func withScheme(endpoint string, config *tls.Config) string {
	switch {
	case unixsocket.HasScheme(endpoint):
		scheme, path, _ := strings.Cut(endpoint, ":")
		if config != nil {
			scheme = "unixs"
		}
		return scheme + "://" + strings.TrimPrefix(path, "//")
	case strings.Contains(endpoint, "://"):
		return endpoint
	case config != nil:
		return "https://" + endpoint
	}
	return "http://" + endpoint
}
