package access

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/internal/flatauth"
)

// This file keeps one API from being a way round the other's auth (docs/auth.md, "Both APIs").

// The APIs, as Config.Unprotected and messages name them.
const (
	V2 = "v2"
	V3 = "v3"
)

func otherAPI(api string) string {
	if api == V2 {
		return V3
	}
	return V2
}

// KeysLocked returns why the keys of api are refused while only the other API has auth enabled.
func KeysLocked(api string) string {
	return fmt.Sprintf("auth is enabled only in the %[2]s API, so the keys of the %[1]s API are refused: "+
		"enable auth in %[1]s too, as root of %[2]s, or start the members with --unprotected-api=%[1]s to open these keys to everybody",
		api, otherAPI(api))
}

// NeedsRoot returns why a caller may not administer the cluster while only api has auth enabled.
func NeedsRoot(api string) string {
	return fmt.Sprintf("auth is enabled only in the %[1]s API, so this needs a user of %[1]s with the role root", api)
}

// Unprotected reports whether the keys of api are meant to stay open while only the other has auth enabled.
func (g *Guard) Unprotected(api string) bool { return g.config.Unprotected == api }

// tables are the users and roles that rule v2's routes at one moment.
type tables struct {
	v2 *auth.Table
	v3 *flatauth.Table // nil unless only v3 has auth enabled
}

// open reports whether neither API has auth enabled.
func (t tables) open() bool { return !t.v2.Enabled && t.v3 == nil }

func tablesOf(v2 *auth.Table, v3 *flatauth.Table) tables {
	if v2.Enabled || !v3.Enabled {
		return tables{v2: v2}
	}
	return tables{v2, v3}
}

// localTables returns the tables without waiting. Nothing may be granted from them unless current is true.
func (g *Guard) localTables() (t tables, current bool) {
	if g.config.FlatUsers == nil {
		t.v2, current = g.config.Users.LocalAuth()
		return t, current
	}
	v2, v3, current := g.config.FlatUsers.LocalAuthTables()
	return tablesOf(v2, v3), current
}

// currentTables returns the tables with every change acknowledged so far. It may need a quorum.
func (g *Guard) currentTables(ctx context.Context) (t tables, err error) {
	if g.config.FlatUsers == nil {
		t.v2, err = g.config.Users.Auth(ctx)
		return t, err
	}
	v2, v3, err := g.config.FlatUsers.AuthTables(ctx)
	if err != nil {
		return t, err
	}
	return tablesOf(v2, v3), nil
}

// locks reports whether t refuses v2's keys to everybody.
func (g *Guard) locks(t tables) bool { return t.v3 != nil && !g.Unprotected(V2) }

// V2KeysLocked reports whether this member refuses v2's keys because only v3 has auth enabled.
func (g *Guard) V2KeysLocked() bool {
	t, _ := g.localTables()
	return g.locks(t)
}

// ReportLoneAuth logs what becomes of the keys of one API while only the other has auth enabled: now,
// and whenever that begins, until stop is called.
func (g *Guard) ReportLoneAuth() (stop func()) {
	if g.config.FlatUsers == nil {
		return func() {}
	}
	var reported atomic.Value
	report := func() {
		switch api := g.apiWithoutAuth(); {
		case reported.Swap(api) == api || api == "":
		case g.Unprotected(api):
			g.config.Logger.Warn().Str("api", api).Msg("auth is enabled, but --unprotected-api lets everybody read and write the keys of the other API")
		default:
			g.config.Logger.Info().Str("api", api).Msg(KeysLocked(api))
		}
	}
	stop = g.config.FlatUsers.OnAuthChange(report)
	report()
	return stop
}

// apiWithoutAuth returns the API that has auth disabled while the other has it enabled, or "".
func (g *Guard) apiWithoutAuth() string {
	switch v2, v3, _ := g.config.FlatUsers.LocalAuthTables(); {
	case v2.Enabled == v3.Enabled:
		return ""
	case v2.Enabled:
		return V3
	}
	return V2
}
