package otherapi

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// hintOfPast returns the hint for a command that has found no history, or "". An ordinary look-up is not enough for
// that: it cannot find keys that were deleted, and it reads no keys at all while authentication is enabled.
func hintOfPast(ctx context.Context, app *cli.App, s Subject) string {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(app.Connection.Timeout, 2*time.Second)/totalShare)
	defer cancel()
	endpoints, err := app.Anonymous().Cluster(ctx)
	if err != nil {
		return ""
	}
	c := &cluster{Cluster: endpoints, used: app.API}
	if !c.readState(ctx) || !c.otherMayHaveChanges(ctx, s.name) {
		return ""
	}
	m := &match{what: "keys and history"}
	if s.name != "" {
		m.operands = []string{s.name}
	}
	return m.hint(app, always("changes"))
}

// otherMayHaveChanges is false if the API that the command has not used is known to have no change at or below root.
func (c *cluster) otherMayHaveChanges(ctx context.Context, root string) bool {
	target := url.URL{Path: "/v2/changes" + client.CleanKey(root), RawQuery: "limit=1"}
	if c.used == 2 {
		if c.v3 == nil || c.v3.Header.Revision <= 1 {
			return false
		}
		target.Path = "/v3/changes"
		if root != "" {
			target.RawQuery += "&key=" + url.QueryEscape(root)
		}
	}
	if c.guarded() {
		return true
	}
	var page client.ChangePage
	if !c.ask(ctx, http.MethodGet, target.String(), nil, &page) {
		return c.used == 2 // witanctl can list v3's changes even if the server cannot
	}
	return len(page.Changes) > 0 || page.Next != 0
}
