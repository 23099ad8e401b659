package otherapi

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"unicode/utf8"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/openapi/client"
)

// lookUp returns the hint for the first subject that the other API has, or "".
func lookUp(ctx context.Context, app *cli.App, subjects []Subject) string {
	endpoints, err := app.Cluster(ctx)
	if err != nil {
		return ""
	}
	c := &cluster{Cluster: endpoints, used: app.API}
	if !c.readState(ctx) {
		return ""
	}
	other := map[cli.API]cli.API{2: 3, 3: 2}[app.API]
	for _, s := range subjects {
		m := c.find(ctx, other, s)
		if m == nil {
			continue
		}
		// A command that has said that its only subject is missing needs no second look.
		if looksAlways(app, s) || len(subjects) == 1 && !s.observed || c.guarded() || c.find(ctx, app.API, s) == nil && !c.failed {
			return m.hint(app, s.advice)
		}
	}
	return ""
}

// cluster asks both APIs over HTTP, in requests that etcd takes too.
type cluster struct {
	*cli.Cluster
	used   cli.API // by the command
	failed bool    // a request got no clear response

	v2Auth bool
	v3     *v3State // nil if the server does not tell, as etcd 3.4
}

// v3State is an AuthStatusResponse. Revision is 1 until the first write. AuthRevision
// is 1 until the second change of users or roles, and so while no user has a role.
type v3State struct {
	Header struct {
		Revision int64 `json:",string"`
	}
	Enabled      bool
	AuthRevision uint64 `json:",string"`
}

func (c *cluster) ask(ctx context.Context, method, target string, request, response any) bool {
	status := c.Peek(ctx, method, target, request, response)
	c.failed = c.failed || status != http.StatusOK && status != http.StatusNotFound
	return status == http.StatusOK
}

// readState uses routes that are open to everybody and not audited. It fails for a server without v2.
func (c *cluster) readState(ctx context.Context) bool {
	var v2 struct{ Enabled bool }
	if !c.ask(ctx, http.MethodGet, "/v2/auth/enable", nil, &v2) {
		return false
	}
	c.v2Auth = v2.Enabled
	c.ask(ctx, http.MethodPost, "/v3/auth/status", struct{}{}, &c.v3)
	return !c.failed
}

// guarded reports whether a request without a user might be denied, and be recorded as such.
func (c *cluster) guarded() bool { return c.v2Auth || c.v3 != nil && c.v3.Enabled }

// find returns what an API has of a subject, or nil. It asks nothing while the
// cluster is guarded, and does not ask for keys if v3 has never had any.
func (c *cluster) find(ctx context.Context, api cli.API, s Subject) *match {
	neverKeys := api == 3 && c.v3 != nil && c.v3.Header.Revision <= 1
	hasUsers := api == 2 && c.v2Auth || api == 3 && c.v3 != nil && c.v3.AuthRevision > 1
	switch s.kind {
	case auth:
		if api == 2 || c.v3 == nil || neverKeys && !hasUsers && (c.guarded() || c.findName(ctx, 3, Subject{kind: user}) == nil) {
			return nil
		}
		return &match{what: "authentication, which is " + map[bool]string{false: "off", true: "on"}[c.v3.Enabled]}
	case user, role:
		switch {
		case !c.guarded():
			return c.findName(ctx, api, s)
		case hasUsers:
			return &match{what: "users and roles", many: true}
		}
		return nil
	}
	switch {
	case neverKeys || c.guarded() || !utf8.ValidString(s.name) || s.keyRange.FromKey && s.name != "":
		return nil
	case s.kind != keys:
		return c.findHolder(ctx, api, s)
	case api == 2:
		return c.findV2Key(ctx, s)
	}
	return c.findV3Key(ctx, s)
}

// findName lists the users or the roles, so that no name is sent.
func (c *cluster) findName(ctx context.Context, api cli.API, s Subject) *match {
	var names []string
	if api == 3 {
		var list struct{ Users, Roles []string }
		c.ask(ctx, http.MethodPost, "/v3/auth/"+string(s.kind)+"/list", struct{}{}, &list)
		names = slices.Concat(list.Users, list.Roles)
	} else {
		var list struct{ Users, Roles []struct{ User, Role string } }
		c.ask(ctx, http.MethodGet, "/v2/auth/"+string(s.kind)+"s", nil, &list)
		for _, entry := range slices.Concat(list.Users, list.Roles) {
			if entry.Role != "root" { // which v2 always has
				names = append(names, entry.User+entry.Role)
			}
		}
	}
	switch {
	case s.name == "" && len(names) > 0:
		return &match{what: string(s.kind) + "s", many: true}
	case slices.Contains(names, s.name):
		return one(s.kind, s.name)
	}
	return nil
}

// findHolder finds a lock or an election that is held. Its keys expire, which tells them from others.
func (c *cluster) findHolder(ctx context.Context, api cli.API, s Subject) *match {
	var held bool
	if api == 3 {
		_, first := c.firstInV3(ctx, false, keyrange.Prefix(s.name+"/"))
		held = first != nil && first.Lease != 0
	} else {
		parent := map[kind]string{lock: cli.LocksDir, election: cli.ElectionsDir}[s.kind]
		dir := c.v2Node(ctx, cli.Directory(parent, s.name))
		held = dir != nil && dir.Dir && dir.Nodes[0].Expiration != nil
	}
	if !held {
		return nil
	}
	return one(s.kind, s.name)
}

// v2Node returns a key, or a directory with at least its first entry, or nil.
func (c *cluster) v2Node(ctx context.Context, path string) *client.Node {
	var found struct{ Node *client.Node }
	target := url.URL{Path: "/v2/keys" + path, RawQuery: "limit=1&keysOnly=true"}
	if !c.ask(ctx, http.MethodGet, target.String(), nil, &found) || found.Node == nil || found.Node.Dir && len(found.Node.Nodes) == 0 {
		return nil
	}
	return found.Node
}

func (c *cluster) findV2Key(ctx context.Context, s Subject) *match {
	path := client.CleanKey(s.name)
	switch node := c.v2Node(ctx, path); {
	case node == nil:
		return nil
	case node.Dir:
		return below(path)
	}
	return one(keys, path)
}

// findV3Key allows that the leading slash, which v2 adds by itself, may or may not be in v3's key.
func (c *cluster) findV3Key(ctx context.Context, s Subject) *match {
	var names, prefixes []string
	switch path := client.CleanKey(s.name); {
	case c.used == 3 && s.keyRange != cli.V3Range{}:
		prefixes = []string{s.name}
	case path == "/":
		prefixes = []string{""}
	case c.used == 3:
		names, prefixes = []string{s.name}, []string{treefile.Below(s.name)}
	default:
		names, prefixes = []string{s.name, path, path[1:]}, []string{path + "/", path[1:] + "/"}
	}
	var ranges []keyrange.Range
	for _, name := range names {
		ranges = append(ranges, keyrange.Of([]byte(name), nil))
	}
	for _, prefix := range prefixes {
		ranges = append(ranges, keyrange.Prefix(prefix))
	}
	switch i, first := c.firstInV3(ctx, true, ranges...); {
	case first == nil:
		return nil
	case i < len(names):
		return one(keys, names[i])
	default:
		return below(prefixes[i-len(names)])
	}
}

// rangeRequest and keyValue are messages of v3 in JSON.
type (
	rangeRequest struct {
		Key          []byte `json:"key"`
		RangeEnd     []byte `json:"range_end,omitempty"`
		Limit        int    `json:"limit"`
		KeysOnly     bool   `json:"keys_only"`
		Serializable bool   `json:"serializable"`
	}
	keyValue struct {
		Lease int64 `json:",string"`
	}
)

// firstInV3 returns the position of the first range that has a key, and that key, or nil.
func (c *cluster) firstInV3(ctx context.Context, keysOnly bool, ranges ...keyrange.Range) (int, *keyValue) {
	var requests []map[string]rangeRequest
	for _, r := range ranges {
		key, end := r.Request()
		requests = append(requests, map[string]rangeRequest{"request_range": {key, end, 1, keysOnly, true}})
	}
	var found struct {
		Responses []struct {
			Range struct{ Kvs []keyValue } `json:"response_range"`
		}
	}
	if c.ask(ctx, http.MethodPost, "/v3/kv/txn", map[string]any{"success": requests}, &found) && len(found.Responses) == len(ranges) {
		for i, response := range found.Responses {
			if len(response.Range.Kvs) > 0 {
				return i, &response.Range.Kvs[0]
			}
		}
	}
	return 0, nil
}
