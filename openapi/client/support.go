package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// ErrNeedsWitan matches the error of a call that etcd does not support.
var ErrNeedsWitan = errors.New("needs witan, and this endpoint is another server, such as etcd")

// witanPaths are the routes that etcd does not have.
var witanPaths = []string{
	"/v2/auth/unified", "/v2/auth/whoami", "/v2/backup", "/v2/batch", "/v2/events", "/v2/history", "/v2/search", "/v2/services", "/v2/stats/groups",
	"/v2/changes", "/v2/forget", "/v2/undo", "/v2/settings", "/v2/barriers", "/v2/elections", "/v2/locks", "/v2/queues", "/v2/topics",
}

// missingRoute returns the witan-only route that a response reports as unknown, or "".
func missingRoute(resp *http.Response) string {
	i := slices.IndexFunc(witanPaths, func(route string) bool { return strings.HasPrefix(resp.Request.URL.Path, route) })
	if i < 0 || resp.StatusCode != http.StatusNotFound {
		return ""
	}
	return witanPaths[i]
}

// IsWitan asks whether the cluster is witan or another server of the v2 API.
func (c *Client) IsWitan(ctx context.Context) (bool, error) {
	err := c.Call(ctx, http.MethodGet, "/v2/stats/groups", nil, nil)
	if e, ok := errors.AsType[*Error](err); ok && e.Status == http.StatusNotFound {
		return false, nil
	}
	return err == nil, err
}

// requireWitan fails if the server would have ignored an option.
func (c *Client) requireWitan(ctx context.Context, what string) error {
	if witan, err := c.IsWitan(ctx); witan || err != nil {
		return err
	}
	return fmt.Errorf("%s %w", what, ErrNeedsWitan)
}
