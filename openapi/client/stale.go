package client

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/apierror"
)

// readMaxStale is how long a member may be cut off from its quorum and still serve a read. It outlasts an election.
const readMaxStale = 15 * time.Second

// StaleError says that a read has failed because a member has been cut off from its quorum, and no other endpoint has
// served it. See [Config.AllowStale].
type StaleError struct{ Err error }

func (e *StaleError) Error() string {
	return e.Err.Error() + "; to read old data, set Config.AllowStale"
}

// Unwrap returns the error of the request.
func (e *StaleError) Unwrap() error { return e.Err }

// read is call for a request that a member serves from its own copy.
func (c *Client) read(ctx context.Context, req request, out any) (http.Header, error) {
	switch {
	case req.err != nil || !mayBeStale(req.Request):
	case c.config.AllowStale:
		addMaxStale(req.Request, 0)
	case !c.config.ServerMaxStale:
		addMaxStale(req.Request, readMaxStale)
	}
	h, err := c.call(ctx, req, out)
	if isStale(err) {
		err = &StaleError{err}
	}
	return h, err
}

// addMaxStale limits the age of the member's copy for req. 0 accepts any age.
func addMaxStale(req *http.Request, age time.Duration) {
	value := "0"
	if age > 0 {
		value = url.QueryEscape(age.String())
	}
	req.URL.RawQuery = strings.TrimPrefix(req.URL.RawQuery+"&maxStale="+value, "&")
}

// mayBeStale is false for a quorum read, and for one at an index, whose result is the same on every member that has it.
func mayBeStale(req *http.Request) bool {
	query := req.URL.Query()
	return !query.Has("quorum") && !query.Has("atIndex")
}

// isStale reports whether an endpoint has rejected a request for its maxStale, which has no error code of its own.
func isStale(err error) bool {
	if err == nil || !IsTemporary(err) {
		return false
	}
	return strings.Contains(err.Error(), apierror.PhraseStale)
}
