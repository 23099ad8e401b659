package client

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/internal/util/unixsocket"
	"github.com/witan-kv/witan/openapi/client/api"
)

const (
	defaultEndpoint = "http://127.0.0.1:2379"
	// anyEndpoint is the server of generated requests; the fail-over fills in a real one.
	anyEndpoint = "/"
	// defaultTimeout is longer than a member's own time-out, so that its error arrives.
	defaultTimeout = 10 * time.Second
	dialTimeout    = 3 * time.Second
	// idleTimeout is shorter than a member's, so that a write never meets a closing connection.
	idleTimeout  = 90 * time.Second
	maxIdleConns = 256
)

// Config configures a [Client]. The zero value connects to 127.0.0.1:2379.
type Config struct {
	// Endpoints are client URLs of members or gateways, tried in this order.
	// The scheme defaults to http, or to https if TLS is set.
	// unix:///PATH and unixs:///PATH name a Unix socket.
	Endpoints []string
	// Username and Password are sent by basic authentication, if there is a Username.
	Username, Password string
	// TLS configures https endpoints. It is not used if Transport is set.
	TLS *tls.Config
	// Transport sends the requests. It must not repeat writes by itself.
	// If it has CloseIdleConnections, that is called after a timeout, a broken connection or a server error.
	// For a socket it gets URLs of that scheme, with the path of the socket as their host.
	Transport http.RoundTripper
	// Timeout is how long one endpoint may be silent before or in its response; 10 s by
	// default. It does not limit how long a watch waits. A request that takes a member
	// longer by design, such as a count or a change of users, goes on while the member
	// responds to probes. The context limits a whole call.
	Timeout time.Duration
	// WriteTimeout, if longer than Timeout, is how long a member that responds to
	// probes may take for a write of keys. It outlasts an election where Timeout does not.
	WriteTimeout time.Duration
	// AllowStale lets a member serve reads however long it has been cut off from its quorum.
	// By default, it rejects Get, listings, Search and History after 15 s. The read then goes
	// to the next endpoint, and fails with a [*StaleError] if none is left.
	AllowStale bool
	// ServerMaxStale leaves that limit to each member's --max-stale, as etcd's clients do.
	// AllowStale overrides it.
	ServerMaxStale bool
	// OnFailure, if set, hears of each request that the fail-over could not save,
	// also of those that watches and recipes repeat, and of a watch whose member
	// is unhealthy. Calls may be concurrent.
	OnFailure func(error)
}

// Client talks to one cluster. It is safe for concurrent use.
type Client struct {
	config   Config
	monitors monitors
	direct   sync.Map    // by endpoint: see isDirect
	admitted atomic.Bool // the password was accepted last time

	mu        sync.Mutex
	endpoints []*url.URL // never empty; the first is in use; replaced, never modified
	index     uint64     // the highest X-Etcd-Index seen
}

// New returns a client. It does not connect; it fails only for a malformed endpoint.
func New(config Config) (*Client, error) {
	config.Timeout = cmp.Or(config.Timeout, defaultTimeout)
	if len(config.Endpoints) == 0 {
		config.Endpoints = []string{defaultEndpoint}
	}
	if config.Transport == nil {
		config.Transport = unixsocket.NewTransport(&http.Transport{
			Proxy:               http.ProxyFromEnvironment,
			DialContext:         (&net.Dialer{Timeout: dialTimeout}).DialContext,
			TLSClientConfig:     config.TLS,
			TLSHandshakeTimeout: config.Timeout,
			IdleConnTimeout:     idleTimeout,
			MaxIdleConnsPerHost: maxIdleConns,
		})
	}
	c := &Client{config: config, monitors: monitors{byEndpoint: map[*url.URL]*monitor{}}}
	if err := c.SetEndpoints(config.Endpoints); err != nil {
		return nil, err
	}
	return c, nil
}

// API returns the generated calls, which are sent through [Client.Do].
func (c *Client) API() *api.ClientWithResponses {
	return &api.ClientWithResponses{ClientInterface: &api.Client{Server: anyEndpoint, Client: c}}
}

// Close closes idle connections. Requests and watches end with their contexts.
func (c *Client) Close() { c.closeIdleConnections() }

// closeIdleConnections also follows a timeout, a broken connection or a server error. Behind a load balancer, the idle
// connections may all lead to the member that has failed, so that no retry would reach another.
func (c *Client) closeIdleConnections() {
	if t, ok := c.config.Transport.(interface{ CloseIdleConnections() }); ok {
		t.CloseIdleConnections()
	}
}

// Index returns the highest index that a response to this client has shown.
func (c *Client) Index() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.index
}

func (c *Client) raiseIndex(index uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.index = max(c.index, index)
}

func (c *Client) resetIndex() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.index = 0
}

// Endpoints returns the endpoints in the order in which the next request tries them.
func (c *Client) Endpoints() []string {
	var all []string
	for _, u := range c.endpointURLs() {
		all = append(all, u.String())
	}
	return all
}

// SetEndpoints replaces the endpoints. After an error they are unchanged.
func (c *Client) SetEndpoints(endpoints []string) error {
	if len(endpoints) == 0 {
		return errors.New("at least one endpoint is needed")
	}
	scheme := "http://"
	if c.config.TLS != nil {
		scheme = "https://"
	}
	var parsed []*url.URL
	for _, endpoint := range endpoints {
		if !strings.Contains(endpoint, ":/") {
			endpoint = scheme + endpoint
		}
		u, err := url.Parse(strings.TrimSuffix(endpoint, "/"))
		switch {
		case err != nil || !unixsocket.Is(u) && (u.Host == "" || u.Scheme != "http" && u.Scheme != "https"):
			return fmt.Errorf("endpoint %q is not of the form http://HOST:PORT or https://HOST:PORT", endpoint)
		case u.User != nil:
			return fmt.Errorf("endpoint %s contains a user; give the user and the password separately", u.Redacted())
		case unixsocket.Is(u):
			if err := unixsocket.Check(u); err != nil {
				return fmt.Errorf("endpoint %q: %w", endpoint, err)
			}
		}
		parsed = append(parsed, u)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.endpoints = parsed
	return nil
}

func (c *Client) endpointURLs() []*url.URL {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.endpoints
}

// demote moves an endpoint that failed to the end of the list.
func (c *Client) demote(endpoint *url.URL) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.Index(c.endpoints, endpoint); i >= 0 {
		c.endpoints = slices.Concat(c.endpoints[:i], c.endpoints[i+1:], c.endpoints[i:i+1])
	}
}

// promote makes an endpoint the one in use.
func (c *Client) promote(endpoint *url.URL) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.Index(c.endpoints, endpoint); i >= 0 {
		c.endpoints = slices.Concat(c.endpoints[i:i+1], c.endpoints[:i], c.endpoints[i+1:])
	}
}
