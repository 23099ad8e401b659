package apiclient

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/scripts/internal/secure"
)

// UseRequest is a call of a route of locks, elections, barriers, queues or topics.
type UseRequest struct {
	Method string
	Path   string // below /v2, with the query
	Body   string
	Key    string // the Idempotency-Key, or ""
}

// UseAnswer has the fields of the responses of all those routes.
type UseAnswer struct {
	Status    int    `json:"-"`
	NextQuery string `json:"-"` // of the next page, or ""

	ID, Value     string
	Token         uint64
	Queue, Job    string
	Try, Tries    int
	State, Reason string
	Claims        []UseAnswer
	Lost          []string
	Leader        *UseAnswer
	Jobs          []UseAnswer
	Messages      []UseAnswer
	Missed        int
	Position      string
	Cause         string
}

// Use sends a request and reads the answer. An error means that no complete answer arrived.
func (c *Client) Use(ctx context.Context, r UseRequest) (UseAnswer, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, r.Method, c.Base+"/v2"+r.Path, strings.NewReader(r.Body))
	if err != nil {
		return UseAnswer{}, fmt.Errorf("api: %w", err)
	}
	if r.Key != "" {
		req.Header.Set("Idempotency-Key", r.Key)
	}
	if req.URL.Scheme == "https" {
		req.SetBasicAuth(secure.User, secure.Password)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return UseAnswer{}, fmt.Errorf("api: %w", err)
	}
	defer resp.Body.Close()
	a := UseAnswer{Status: resp.StatusCode}
	body, err := io.ReadAll(resp.Body)
	link, _, _ := strings.Cut(resp.Header.Get("Link"), ">")
	_, a.NextQuery, _ = strings.Cut(link, "?")
	switch h := resp.Header; {
	case err != nil || a.Status == http.StatusNoContent:
	case a.Status == http.StatusCreated && req.URL.Query().Get("raw") == "true":
		a.ID, a.Job, a.Queue, a.Value = h.Get("X-Witan-Claim"), h.Get("X-Witan-Job"), h.Get("X-Witan-Queue"), string(body)
		a.Try, _ = strconv.Atoi(h.Get("X-Witan-Tries")) // the checks object to a 0
		a.Token, _ = strconv.ParseUint(h.Get("X-Witan-Token"), 10, 64)
	default:
		err = json.Unmarshal(body, &a)
	}
	if err != nil {
		return UseAnswer{}, fmt.Errorf("api: status %d: %q: %w", a.Status, body[:min(len(body), 200)], err)
	}
	return a, nil
}

// A LossyTransport drops the response to one write in lostEvery.
const lostEvery = 11

// LossyTransport carries the requests of witan's Go client, and drops some responses to writes.
type LossyTransport struct {
	*http.Transport
	timeout time.Duration
	writes  atomic.Int64
	dropped func()
}

// NewLossyTransport returns a transport that calls dropped for each response that it drops.
func (d Dialer) NewLossyTransport(base string, timeout time.Duration, dropped func()) *LossyTransport {
	t := d.NewClient(base, timeout).transport
	t.MaxConnsPerHost, t.MaxIdleConnsPerHost = 0, 2 // a lease is renewed beside a watch
	return &LossyTransport{Transport: t, timeout: timeout, dropped: dropped}
}

// RoundTrip implements http.RoundTripper.
func (t *LossyTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := t.Transport.RoundTrip(r)
	if err != nil || r.Method == http.MethodGet || t.writes.Add(1)%lostEvery != 0 {
		return resp, err
	}
	_ = resp.Body.Close()
	t.dropped()
	return nil, io.ErrUnexpectedEOF
}

// GoClient returns witan's Go client for the members at urls. Unlike the other clients of this package, it
// retries and fails over.
func (t *LossyTransport) GoClient(urls []string) *client.Client {
	config := client.Config{Endpoints: urls, Transport: t, Timeout: t.timeout}
	if t.TLSClientConfig != nil {
		config.Username, config.Password = secure.User, secure.Password
	}
	c, err := client.New(config)
	if err != nil {
		panic(err) // the harness has made the URLs
	}
	return c
}
