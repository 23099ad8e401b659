// Package access finds out who is calling, rejects callers that a route is not for, and records
// requests in the audit log.
//
// It does not know which keys a request touches. An API asks the [Caller] for its [Grant] at each
// use, and adds the keys to the [Record].
package access

import (
	"context"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/auth/password"
	"github.com/witan-kv/witan/httpapi/internal/auth/token"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/util/loglimit"
)

// Users has the cluster's users and roles of both APIs. *cluster.Node implements it, and explains the methods.
// Both tables exist at every cluster version: v3's is empty until the cluster has that API.
type Users interface {
	v3auth.Users
	AuthTables(ctx context.Context) (v2 *v2auth.Table, v3 *v3auth.Table, err error)
	LocalAuthTables() (v2 *v2auth.Table, v3 *v3auth.Table, current bool)
}

// Config configures a Guard.
type Config struct {
	Logger    zerolog.Logger
	Failures  *reply.Reporter
	Users     Users
	Passwords *password.Checker
	CertUsers bool            // the common name of a verified client certificate is a user
	CORS      httpserver.CORS // the origins whose pages may make changes
	Audit     *audit.Log      // nil turns auditing off
	ClusterID []string        // the value of X-Etcd-Cluster-Id

	Quorum      Quorum
	Tokens      *token.Signer // of v3's users
	Unprotected string        // V2, V3 or ""; see httpapi.Config.UnprotectedAPI
	ClusterKey  bool          // the member has a cluster key
}

// Guard authenticates and audits the requests of one member. It is safe for concurrent use.
type Guard struct {
	config         Config
	guest          *Caller // the caller of requests without a user
	rejectedLogins loglimit.Counter

	toV2 translations[v3auth.Table, v2auth.Grant]
	toV3 translations[v2auth.Table, v3auth.Grant]
}

// New returns a Guard.
func New(c Config) *Guard {
	g := &Guard{config: c}
	g.guest = &Caller{guard: g}
	return g
}

// Users returns Config.Users.
func (g *Guard) Users() Users { return g.config.Users }

// OnChange calls f after each change of users or roles, until stop is called. f must not block.
func (g *Guard) OnChange(f func()) (stop func()) { return g.config.Users.OnAuthChange(f) }
