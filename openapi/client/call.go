package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
)

// Call sends in as JSON to target, an escaped path with an optional query, and
// decodes the answer into out. Either may be nil. A status other than 2xx is an [*Error].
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

// exchange sends a request, decodes the answer into out and returns its
// headers. A read whose answer breaks off goes to the next endpoint.
func (c *Client) exchange(req *http.Request, out any) (http.Header, error) {
	for left := len(c.endpointURLs()) - 1; ; left-- {
		resp, endpoint, err := c.failOver(req)
		if err != nil {
			return nil, err
		}
		err = decodeResponse(resp, out)
		_ = resp.Body.Close()
		if errors.Is(err, ErrInvalidIndex) && isWrite(req) {
			c.resetIndex() // the cluster was replaced by one with lower indexes
		}
		broken := errors.Is(err, errIncomplete)
		if broken {
			c.demote(endpoint)
		}
		if !broken || isWrite(req) || left == 0 {
			return resp.Header, err
		}
	}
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

// params are the parameters of a request. Zero values are not sent.
type params map[string]any

func (p params) encode() string {
	q := url.Values{}
	for name, value := range p {
		switch value {
		case "", false, 0, int64(0), uint64(0):
		default:
			q.Set(name, fmt.Sprint(value))
		}
	}
	return q.Encode()
}

func target(path string, p params) string {
	return (&url.URL{Path: path, RawQuery: p.encode()}).String()
}

func encoding(base64 bool) string {
	if base64 {
		return "base64"
	}
	return ""
}
