package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"sync/atomic"

	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

const headerIndex = "X-Etcd-Index"

// Do sends any request with the client's credentials and fail-over. Only the
// path and the query of its URL are used. As with [http.Client], a response of
// any status is no error (see [CheckResponse]) and the caller closes its body.
// Redirects are not followed. A body without GetBody goes to one endpoint only.
func (c *Client) Do(req *http.Request) (*http.Response, error) {
	resp, _, err := c.failOver(req)
	return resp, err
}

// failOver tries each endpoint at most once, and also returns the one that responded.
func (c *Client) failOver(req *http.Request) (*http.Response, *url.URL, error) {
	resp, endpoint, err := c.tryEndpoints(req)
	switch {
	case req.Context().Err() != nil:
	case err != nil:
		c.reportFailure(err)
	case isServerFailure(resp.StatusCode):
		c.reportFailure(fmt.Errorf("%s answered %s", endpoint, resp.Status))
	}
	return resp, endpoint, err
}

func (c *Client) reportFailure(err error) {
	if c.config.OnFailure != nil {
		c.config.OnFailure(err)
	}
}

func (c *Client) tryEndpoints(req *http.Request) (*http.Response, *url.URL, error) {
	endpoints := c.endpointURLs()
	if req.Body != nil && req.Body != http.NoBody && req.GetBody == nil {
		endpoints = endpoints[:1]
	}
	ctx := req.Context()
	var failures []error
	for i, endpoint := range endpoints {
		if err := ctx.Err(); err != nil {
			return nil, nil, err
		}
		resp, err := c.send(req, endpoint, i == len(endpoints)-1)
		if err == nil && !isServerFailure(resp.StatusCode) {
			return resp, endpoint, nil
		}
		if isPostponed(err) {
			return nil, nil, &UnavailableError{Errors: []error{err}}
		}
		if !errors.Is(ctx.Err(), context.Canceled) {
			c.demote(endpoint)
		}
		if err == nil {
			if i == len(endpoints)-1 || isWrite(req) && !isDeclined(resp) {
				return resp, endpoint, nil
			}
			err = CheckResponse(resp)
		}
		if errors.Is(err, ErrOutcomeUnknown) {
			return nil, nil, err
		}
		failures = append(failures, err)
	}
	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	return nil, nil, &UnavailableError{Errors: failures}
}

// send makes one attempt at one endpoint.
func (c *Client) send(req *http.Request, endpoint *url.URL, last bool) (*http.Response, error) {
	// A request is certainly unsent only while the transport waits for a
	// connection. A transport that reports nothing may have sent it.
	var connecting atomic.Bool
	ctx, cancel := context.WithCancelCause(httptrace.WithClientTrace(req.Context(), &httptrace.ClientTrace{
		GetConn: func(string) { connecting.Store(true) },
		GotConn: func(httptrace.GotConnInfo) { connecting.Store(false) },
	}))
	out, err := c.address(ctx, req, endpoint)
	if err != nil {
		cancel(nil)
		return nil, err
	}
	stop := c.limitWait(req, endpoint, last, cancel)
	resp, err := c.config.Transport.RoundTrip(out)
	stop()
	if err == nil {
		resp.Request = out
		resp.Body = cancelOnClose{resp.Body, cancel}
		c.raiseIndex(indexOf(resp.Header))
		c.noteAdmission(req, resp)
		if isServerFailure(resp.StatusCode) && resp.StatusCode != http.StatusTooManyRequests {
			c.closeIdleConnections() // http.Transport also closes this one, once its body is read
		}
		return resp, nil
	}
	err = cmp.Or(req.Context().Err(), context.Cause(ctx), err)
	cancel(nil)
	if isPostponed(err) {
		return nil, err
	}
	if !connecting.Load() && !errors.Is(req.Context().Err(), context.Canceled) {
		c.closeIdleConnections()
	}
	if isWrite(req) && !connecting.Load() {
		err = fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
	}
	return nil, err
}

// address returns a copy of req for one endpoint.
func (c *Client) address(ctx context.Context, req *http.Request, endpoint *url.URL) (out *http.Request, err error) {
	out = req.Clone(ctx)
	out.Host = ""
	// Without RawPath, the slashes that generated calls escape are slashes again.
	out.URL = unixsocket.RequestURL(endpoint, req.URL.Path)
	out.URL.RawQuery = req.URL.RawQuery
	if c.config.Username != "" {
		out.SetBasicAuth(c.config.Username, c.config.Password)
	}
	// With several groups this orders the write after all that the client has seen.
	if index := c.Index(); index > 0 && isWrite(req) && out.Header.Get(headerIndex) == "" {
		out.Header.Set(headerIndex, strconv.FormatUint(index, 10))
	}
	if req.GetBody != nil {
		out.Body, err = req.GetBody()
	}
	return out, err
}

func isWrite(req *http.Request) bool {
	return req.Method != http.MethodGet && req.Method != http.MethodHead
}

// isServerFailure reports whether another member, or a later attempt, may respond differently.
func isServerFailure(status int) bool {
	return status == http.StatusTooManyRequests || status >= http.StatusInternalServerError && status != http.StatusNotImplemented
}

// isDeclined reports whether the server says that it has not acted on the
// request. A 503 without Retry-After may come from a proxy that has passed it on.
func isDeclined(resp *http.Response) bool {
	return resp.StatusCode == http.StatusTooManyRequests ||
		resp.StatusCode == http.StatusServiceUnavailable && resp.Header.Get("Retry-After") != ""
}

func isPostponed(err error) bool { return errors.As(err, new(*apierror.PostponedError)) }

// indexOf returns the X-Etcd-Index of a response, or 0.
func indexOf(h http.Header) uint64 {
	index, _ := strconv.ParseUint(h.Get(headerIndex), 10, 64)
	return index
}

// cancelOnClose releases the context of a request when its response is closed.
type cancelOnClose struct {
	io.ReadCloser
	cancel context.CancelCauseFunc
}

func (b cancelOnClose) Close() error {
	defer b.cancel(nil)
	return b.ReadCloser.Close()
}
