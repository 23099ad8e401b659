// Package otherapi finds out whether a key that is missing in one API exists in the
// other, and words the hint. It asks once, briefly and as nobody, and any failure means no hint.
package otherapi

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"unicode/utf8"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/openapi/client"
)

// Action is what the user tried, as the commands for one key and for all below a path in each API.
type Action struct{ v2Key, v2Dir, v3Key, v3Prefix string }

// The actions. Remove suggests no removal of many keys: advice is followed without much thought.
var (
	Read   = Action{"get", "ls", "v3 get", "v3 get --prefix --keys-only"}
	Remove = Action{"rm", "ls", "del", "v3 get --prefix --keys-only"}
	Watch  = Action{"watch", "watch --recursive", "v3 watch", "v3 watch --prefix"}
)

// Tool returns the Action of a command that both APIs have in the same form.
func Tool(name string) Action { return Action{name, name, "v3 " + name, "v3 " + name} }

func hint(api int, what, command, key string) string {
	if key = cli.ShellQuote(key); strings.HasPrefix(strings.TrimPrefix(key, "'"), "-") {
		key = "-- " + key
	}
	return fmt.Sprintf("v%d, whose keys are separate, has %s; try: witanctl %s %s", api, what, command, key)
}

// InV2 returns the hint for a key or a prefix that v3 lacks, or "".
func InV2(ctx context.Context, app *cli.App, key string, rangeFlags cli.V3Range, action Action) string {
	path := client.CleanKey(key)
	if rangeFlags.FromKey && key != "" || !utf8.ValidString(key) || path == "/" && rangeFlags == (cli.V3Range{}) {
		return ""
	}
	var found struct{ Node *client.Node }
	target := url.URL{Path: "/v2/keys" + path, RawQuery: "limit=1"}
	if !app.Peek(ctx, http.MethodGet, target.String(), nil, &found) || found.Node == nil || path == "/" && len(found.Node.Nodes) == 0 {
		return ""
	}
	api := ""
	if app.V3ByDefault() {
		api = "--api 2 "
	}
	if found.Node.Dir {
		return hint(2, "this directory", api+action.v2Dir, path)
	}
	return hint(2, "this key", api+action.v2Key, path)
}

// rangeRequest is a RangeRequest in JSON, which etcd takes too.
type rangeRequest struct {
	Key          []byte `json:"key"`
	RangeEnd     []byte `json:"range_end,omitempty"`
	Limit        int    `json:"limit"`
	KeysOnly     bool   `json:"keys_only"`
	Serializable bool   `json:"serializable"`
}

// InV3 returns the hint for a key or a directory that v2 lacks, or "". The
// leading slash, which v2 adds by itself, may or may not be in v3's key.
func InV3(ctx context.Context, app *cli.App, key string, action Action) string {
	path := client.CleanKey(key)
	var hints []string
	var ranges []map[string]rangeRequest
	ask := func(keys keyrange.Range, hint string) {
		key, end := keys.Request()
		hints = append(hints, hint)
		ranges = append(ranges, map[string]rangeRequest{"request_range": {key, end, 1, true, true}})
	}
	if path == "/" {
		ask(keyrange.Range{}, hint(3, "keys", action.v3Prefix, ""))
	} else {
		for _, name := range []string{key, path, path[1:]} {
			ask(keyrange.Of([]byte(name), nil), hint(3, "this key", action.v3Key, name))
		}
		for _, prefix := range []string{path + "/", path[1:] + "/"} {
			ask(keyrange.Prefix(prefix), hint(3, "keys below this one", action.v3Prefix, prefix))
		}
	}
	var found struct {
		Responses []struct {
			Range struct{ Kvs []struct{} } `json:"response_range"`
		}
	}
	if app.Peek(ctx, http.MethodPost, "/v3/kv/txn", map[string]any{"success": ranges}, &found) && len(found.Responses) == len(hints) {
		for i, response := range found.Responses {
			if len(response.Range.Kvs) > 0 {
				return hints[i]
			}
		}
	}
	return ""
}

// Explain adds a hint to an error that says that nothing is at or below key.
func Explain(ctx context.Context, app *cli.App, err error, key string, action Action) error {
	switch {
	case !kvclient.IsMissing(err):
		return err
	case app.V3():
		return cli.WithHint(err, InV2(ctx, app, key, cli.V3Range{Prefix: true}, action))
	}
	return cli.WithHint(err, InV3(ctx, app, key, action))
}
