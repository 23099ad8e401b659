package access

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi/internal/auth/unified"
)

// This file keeps a member with a cluster key closed, whatever its cluster has stored.

// onlyKeyHolder admits root by a certificate, and nobody else: root has no password, and nobody knows the key for tokens.
var onlyKeyHolder = &v3auth.Table{
	Version: 1, Since: 1, Enabled: true, Unified: true, TokenKey: []byte(rand.Text()),
	Users: map[string]v3auth.User{v3auth.Root: {Roles: []string{v3auth.Root}}},
}

// inForce returns the tables by which callers are judged. A member of an open cluster that is restarted with a cluster
// key needs a quorum to enable auth, but gives backups without a quorum.
func (g *Guard) inForce(stored tables) tables {
	if g.config.ClusterKey && stored.open() {
		stored.v3 = onlyKeyHolder
	}
	return stored
}

// AdmitsGuests reports whether callers without credentials act as unified.GuestUser while v3's users guard v2's keys.
func (g *Guard) AdmitsGuests(t *v3auth.Table) bool {
	guest := t.Users[unified.GuestUser]
	hasPermissions := func(role string) bool { return len(t.Roles[role].Permissions) > 0 }
	return g.config.ClusterKey && guest.NoPassword && slices.ContainsFunc(guest.Roles, hasPermissions)
}

// guestGrant returns what callers without credentials may do while v3's users guard v2's keys.
func (g *Guard) guestGrant(t *v3auth.Table) (_ v2auth.Grant, some bool) {
	if !g.AdmitsGuests(t) {
		return v2auth.Grant{}, false
	}
	return g.v2GrantOf(t, unified.GuestUser), true
}

// ReportGuests warns if a cluster with a cluster key serves clients without credentials: now, as after a restore,
// and whenever that begins, until stop is called.
func (g *Guard) ReportGuests() (stop func()) {
	if !g.config.ClusterKey {
		return func() {}
	}
	var wasOpen atomic.Bool
	report := func() {
		t, _ := g.localTables()
		open := t.v2.Enabled && !t.v2.Roles[v2auth.Guest].IsEmpty()
		if g.v3GuardsV2(t) {
			_, open = g.guestGrant(t.v3)
		}
		if !wasOpen.Swap(open) && open {
			g.config.Logger.Warn().Msg("v2's role guest opens keys to clients without credentials")
		}
	}
	stop = g.config.Users.OnAuthChange(report)
	report()
	return stop
}

// CheckPeerURLs rejects the URLs at which a member would not have to show the cluster key.
func (g *Guard) CheckPeerURLs(urls []string) error {
	for _, u := range urls {
		if address, plain := strings.CutPrefix(u, "http://"); plain && g.config.ClusterKey {
			return fmt.Errorf("the peer URL %s has no TLS, which a cluster with a cluster key needs; write https://%s", u, address)
		}
	}
	return nil
}
