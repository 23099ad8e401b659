// Package inspect has the commands du and top, which show what fills the cluster and who loads it.
package inspect

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// Commands returns du and top.
func Commands(app *cli.App) []*cobra.Command {
	return []*cobra.Command{cli.BothAPIs(duCommand(app)), cli.BothAPIs(topCommand(app))}
}

// connect returns a client for requests on which a member may work for so long.
func connect(ctx context.Context, app *cli.App, work time.Duration) (*client.Client, error) {
	config, err := app.Connection.Config(ctx, app)
	if err != nil {
		return nil, err
	}
	config.Timeout = app.Connection.BulkTimeout() + work
	return client.New(config)
}

// get decodes the response of a route into out. Unlike Client.Call, it can send a token of v3.
func get(ctx context.Context, app *cli.App, c *client.Client, path string, query url.Values, out any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, path+"?"+query.Encode(), nil)
	if err != nil {
		return err
	}
	if token := app.Connection.Token; token != "" && app.V3() {
		req.Header.Set("Authorization", token)
	}
	resp, err := c.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusNotFound {
		return cli.Failf(cli.ExitServer, "%s has no route %s; this command needs a member of witan as its first endpoint", resp.Request.URL.Host, path)
	}
	if err := client.CheckResponse(resp); err != nil {
		return err
	}
	return json.NewDecoder(resp.Body).Decode(out)
}

// size returns a number of bytes, with a unit for a person.
func size(app *cli.App, bytes int64) any {
	if app.Pretty() {
		return humanize.IBytes(uint64(bytes))
	}
	return bytes
}
