package otherapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/loneauth"
)

// guest is what the whoami of either API tells a caller without credentials.
type guest struct {
	Enabled, Locked bool
	ClusterKey      bool   // only of v2
	User            string // of a client certificate
	GuardedBy       string
	Permissions     struct {
		KV          struct{ Read, Write []string } // only of v2
		Read, Write []struct{ Key []byte }         // only of v3
	}
}

// reachesAll reports whether the caller is anonymous, and may read or write all keys that begin with a slash.
func (g guest) reachesAll() bool {
	if g.User != "" {
		return false
	}
	for _, keys := range slices.Concat(g.Permissions.Read, g.Permissions.Write) {
		if first := string(keys.Key); first == "/" || first == "\x00" {
			return true
		}
	}
	patterns := slices.Concat(g.Permissions.KV.Read, g.Permissions.KV.Write)
	return slices.Contains(patterns, "/*") || slices.Contains(patterns, "*")
}

// askAsGuest returns what both APIs tell a guest. ok is false if the server does not tell.
func askAsGuest(ctx context.Context, app *cli.App) (v2, v3 guest, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(app.Connection.Timeout, 2*time.Second))
	defer cancel()
	c, err := app.Anonymous().Cluster(ctx)
	ok = err == nil && c.Peek(ctx, http.MethodGet, "/v2/auth/whoami", nil, &v2) == http.StatusOK &&
		c.Peek(ctx, http.MethodGet, "/v3/auth/whoami", nil, &v3) == http.StatusOK
	return v2, v3, ok
}

// V2GuardsV3 reports whether v2's users and roles are known to control access to v3's keys.
func V2GuardsV3(ctx context.Context, app *cli.App) bool {
	_, v3, ok := askAsGuest(ctx, app)
	return ok && v3.GuardedBy != ""
}

// HintAuth says what becomes of the keys of an API without auth while the other has it enabled. After a command
// that has enabled auth, it also says if each API now has its own users.
func HintAuth(ctx context.Context, app *cli.App, enabled bool) {
	v2, v3, ok := askAsGuest(ctx, app)
	if !ok {
		return
	}
	api := loneauth.Without(v2.Enabled, v3.Enabled)
	switch without := map[string]guest{"v2": v2, "v3": v3}[api]; {
	case without.GuardedBy != "":
		hint := loneauth.Guarded(api)
		switch {
		case v2.reachesAll() && without.reachesAll():
			hint += ". But " + loneauth.OpenGuest(api)
		case v2.reachesAll():
			hint += ". The v2 keys are still open to everybody; to close them, run witanctl -u root role revoke guest --path '/*' --readwrite"
		case v2.ClusterKey: // the usual state of such a cluster
			return
		}
		app.Hint(hint)
		if !enabled && v2.Enabled {
			app.Hint("v3 clients still need v2's users; to turn authentication off, run witanctl --api 2 -u root auth disable")
		}
	case without.Locked:
		app.Hint(loneauth.Refusal(api))
	case api != "":
		app.Hint(fmt.Sprintf("auth is enabled only in the %s API, and --unprotected-api opens the keys of the %s API to everybody", loneauth.Other(api), api))
	case enabled && v2.Enabled:
		app.Hint("auth is now enabled in both APIs, so each takes only its own users")
	}
}

// HintNewUser says so if a user that was just added cannot log in, because only the other API's users count.
func HintNewUser(ctx context.Context, app *cli.App) { hintUnused(ctx, app, user, "cannot log in") }

// HintNewRole is HintNewUser for a role.
func HintNewRole(ctx context.Context, app *cli.App) { hintUnused(ctx, app, role, "allows nothing") }

func hintUnused(ctx context.Context, app *cli.App, what kind, effect string) {
	v2, v3, ok := askAsGuest(ctx, app)
	if api := loneauth.Without(v2.Enabled, v3.Enabled); ok && api == fmt.Sprintf("v%d", app.API) {
		other := map[string]string{"v2": "v3", "v3": "--api 2"}[api]
		app.Hint(fmt.Sprintf("auth is enabled only in the %s API, so this %s of %s %s until %[3]s has auth enabled too; you may want to remove it and use 'witanctl %[5]s %[2]s add'",
			loneauth.Other(api), what, api, effect, other))
	}
}
