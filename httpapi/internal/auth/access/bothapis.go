package access

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/loneauth"
)

// This file keeps one API from being a way round the other's auth (docs/v2-or-v3.md, "Users").

// The APIs, as Config.Unprotected and messages name them.
const (
	V2 = "v2"
	V3 = "v3"
)

// KeysLocked returns why the keys of api are rejected while only the other API has auth enabled.
func KeysLocked(api string) string { return loneauth.Refusal(api) }

// NeedsRoot returns why a caller may not administer the cluster while only api has auth enabled.
func NeedsRoot(api string) string {
	return fmt.Sprintf("auth is enabled only in the %[1]s API, so this needs a user of %[1]s with the role root", api)
}

// Unprotected reports whether the keys of api are meant to stay open while only the other has auth enabled.
func (g *Guard) Unprotected(api string) bool { return g.config.Unprotected == api }

// tables are the users and roles of both APIs at one moment.
type tables struct {
	v2 *v2auth.Table
	v3 *v3auth.Table
}

// open reports whether neither API has auth enabled.
func (t tables) open() bool { return !t.v2.Enabled && !t.onlyV3() }

// onlyV3 reports whether v3 has auth enabled and v2 has not. v3's table then rules v2's routes too.
func (t tables) onlyV3() bool { return !t.v2.Enabled && t.v3.Enabled }

// localTables returns the tables without waiting. Nothing may be granted from them unless current is true.
func (g *Guard) localTables() (t tables, current bool) {
	t.v2, t.v3, current = g.config.Users.LocalAuthTables()
	return g.inForce(t), current
}

// currentTables returns the tables with every change acknowledged so far. It may need a quorum. For the
// exception, see orOwnCopy.
func (g *Guard) currentTables(ctx context.Context) (t tables, err error) {
	if UsesOwnCopy(ctx) {
		t, _ = g.localTables()
	} else {
		t.v2, t.v3, err = g.config.Users.AuthTables(ctx)
	}
	if err != nil {
		return t, err
	}
	return g.inForce(t), nil
}

// onlyV2 is the reverse of onlyV3.
func (t tables) onlyV2() bool { return t.v2.Enabled && !t.v3.Enabled }

func (t tables) unified() bool { return t.v3.Unified }

// v3GuardsV2 reports whether v3's users and roles decide about v2's keys.
func (g *Guard) v3GuardsV2(t tables) bool { return t.onlyV3() && t.unified() && !g.Unprotected(V2) }

// v2GuardsV3 reports whether v2's users and roles decide about v3's keys.
func (g *Guard) v2GuardsV3(t tables) bool { return t.onlyV2() && t.unified() && !g.Unprotected(V3) }

// locks reports whether t rejects v2's keys to everybody.
func (g *Guard) locks(t tables) bool { return t.onlyV3() && !t.unified() && !g.Unprotected(V2) }

// Unified reports whether the cluster's setting of that name is on, as far as this member knows.
func (g *Guard) Unified() bool {
	t, _ := g.localTables()
	return t.unified()
}

// V3GuardsV2 reports whether v3's users and roles decide about v2's keys, as far as this member knows.
func (g *Guard) V3GuardsV2() bool {
	t, _ := g.localTables()
	return g.v3GuardsV2(t)
}

// OpenAPI returns the API whose keys --unprotected-api opens to everybody while the other has auth enabled, or "".
func (g *Guard) OpenAPI() string {
	if t, _ := g.localTables(); t.onlyV2() && g.Unprotected(V3) || t.onlyV3() && g.Unprotected(V2) {
		return g.config.Unprotected
	}
	return ""
}

// V2ClosedToGuests reports whether v3's auth keeps callers without credentials from v2's keys.
func (g *Guard) V2ClosedToGuests() bool {
	t, _ := g.localTables()
	return t.onlyV3() && !g.Unprotected(V2)
}

// V2KeysLocked reports whether this member rejects v2's keys because only v3 has auth enabled.
func (g *Guard) V2KeysLocked() bool {
	t, _ := g.localTables()
	return g.locks(t)
}

// ReportLoneAuth logs what becomes of the keys of one API while only the other has auth enabled: now,
// and whenever that begins, until stop is called.
func (g *Guard) ReportLoneAuth() (stop func()) {
	var reported atomic.Value
	report := func() {
		v2, v3, _ := g.config.Users.LocalAuthTables()
		api := loneauth.Without(v2.Enabled, v3.Enabled)
		switch state := fmt.Sprint(api, v3.Unified); {
		case reported.Swap(state) == state || api == "":
		case g.Unprotected(api):
			g.config.Logger.Warn().Str("api", api).Msg("auth is enabled, but --unprotected-api lets everybody read and write the keys of the other API")
		case v3.Unified && g.config.ClusterKey: // the usual state of such a cluster
		case v3.Unified:
			g.config.Logger.Info().Str("api", api).Msg(loneauth.Guarded(api))
		default:
			g.config.Logger.Info().Str("api", api).Msg(KeysLocked(api))
		}
	}
	stop = g.config.Users.OnAuthChange(report)
	report()
	return stop
}
