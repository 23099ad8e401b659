package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"time"

	"github.com/witan-kv/witan/internal/coord"
)

// Call sends in as JSON to target, an escaped path with an optional query, and
// decodes the response into out. Either may be nil. A status other than 2xx is an [*Error].
func (c *Client) Call(ctx context.Context, method, target string, in, out any) error {
	var body []byte
	if in != nil {
		var err error
		if body, err = json.Marshal(in); err != nil {
			return err
		}
	}
	req, err := http.NewRequestWithContext(ctx, method, target, bytes.NewReader(body))
	if err != nil {
		return err
	}
	if in != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	_, err = c.exchange(req, out)
	return err
}

// exchange sends a request, decodes the response into out and returns its
// headers. A read whose response breaks off goes to the next endpoint.
func (c *Client) exchange(req *http.Request, out any) (http.Header, error) {
	if coord.IsPush(req.Context()) {
		req.Header.Set(coord.HeaderPush, "true")
	}
	for left := len(c.endpointURLs()) - 1; ; left-- {
		resp, endpoint, err := c.failOver(req) //nolint:bodyclose // readResponse closes it
		if err != nil {
			return nil, err
		}
		err = c.readResponse(resp, endpoint, left > 0 && canMove(req), out)
		if errors.Is(err, ErrInvalidIndex) && isWrite(req) {
			c.resetIndex() // the cluster was replaced by one with lower indexes
		}
		broken := errors.Is(err, errIncomplete)
		if broken {
			c.demote(endpoint)
			c.closeIdleConnections()
		}
		if !broken || isWrite(req) || left == 0 {
			return resp.Header, err
		}
	}
}

// readResponse decodes and closes the body. If the request can move, a stall of the endpoint breaks it off.
func (c *Client) readResponse(resp *http.Response, endpoint *url.URL, movable bool, out any) error {
	body := resp.Body.(cancelOnClose)
	defer body.Close()
	if movable {
		defer c.onStall(endpoint, body.cancel)()
	}
	resp.Body = timedBody{body, c.config.Timeout}
	return decodeResponse(resp, out)
}

// timedBody gives up on a member that hangs in the middle of a response.
type timedBody struct {
	cancelOnClose
	limit time.Duration // for each read
}

func (b timedBody) Read(p []byte) (int, error) {
	timer := time.AfterFunc(b.limit, func() { b.cancel(nil) })
	n, err := b.ReadCloser.Read(p)
	if !timer.Stop() && !errors.Is(err, io.EOF) {
		err = fmt.Errorf("nothing has arrived for %s", b.limit)
	}
	return n, err
}

func decodeResponse(resp *http.Response, out any) error {
	if err := CheckResponse(resp); err != nil {
		return err
	}
	body, err := io.ReadAll(resp.Body)
	if out == nil {
		return nil
	}
	if err != nil {
		err = fmt.Errorf("%w: %w", errIncomplete, err)
	} else if err = json.Unmarshal(body, out); err != nil {
		err = fmt.Errorf("the answer of %s is not of the v2 API: %w", resp.Request.URL.Host, err)
	}
	if err != nil && isWrite(resp.Request) {
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
	}
	return err
}

// request is the result of a generated request builder: a request or an error.
type request struct {
	*http.Request
	err error
}

func generated(req *http.Request, err error) request { return request{req, err} }

// call is exchange for a generated request.
func (c *Client) call(ctx context.Context, req request, out any) (http.Header, error) {
	if req.err != nil {
		return nil, req.err
	}
	h, err := c.exchange(req.WithContext(ctx), out)
	if (err == nil || IsMissing(err)) && ignoredTime(req.URL, h) {
		return h, ErrTimeIgnored
	}
	return h, err
}

// when returns a parameter that is sent only on a condition.
func when[T any](condition bool, value T) *T {
	if !condition {
		return nil
	}
	return &value
}

// optional returns a parameter that is sent unless it is zero.
func optional[T comparable](value T) *T {
	var zero T
	return when(value != zero, value)
}

// optionalIndex is optional for an index; OpenAPI has no unsigned integers.
func optionalIndex(index uint64) *int64 {
	return optional(int64(min(index, math.MaxInt64))) //nolint:gosec // limited by min
}
