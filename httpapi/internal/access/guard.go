// Package access finds out who is calling, rejects callers that a route is not for, and records
// requests in the audit log.
//
// It does not know which keys a request touches. An API asks the [Caller] for its [Grant] at each
// use, and adds the keys to the [Record].
package access

import (
	"context"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/loglimit"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/token"
	"github.com/witan-kv/witan/httpapi/password"
	"github.com/witan-kv/witan/internal/v3auth"
)

// Users is the cluster's table of users and roles; see httpapi.Users.
type Users interface {
	Auth(ctx context.Context) (*auth.Table, error)
	LocalAuth() (t *auth.Table, current bool)
}

// V3Users is the table of the v3 API, and the tables of both APIs at one moment. *cluster.Node implements it.
type V3Users interface {
	v3auth.Users
	AuthTables(ctx context.Context) (v2 *auth.Table, v3 *v3auth.Table, err error)
	LocalAuthTables() (v2 *auth.Table, v3 *v3auth.Table, current bool)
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

	Quorum      Quorum        // nil if the member gives no backup without one
	V3Users     V3Users       // nil if the member has no v3 API
	Tokens      *token.Signer // of v3's users
	Unprotected string        // V2, V3 or ""; see httpapi.Config.UnprotectedAPI
	ClusterKey  bool          // the member has a cluster key
}

// Guard authenticates and audits the requests of one member. It is safe for concurrent use.
type Guard struct {
	config         Config
	guest          *Caller // the caller of requests without a user
	rejectedLogins loglimit.Counter

	toV2 translations[v3auth.Table, auth.Grant]
	toV3 translations[auth.Table, v3auth.Grant]
}

// New returns a Guard.
func New(c Config) *Guard {
	g := &Guard{config: c}
	g.guest = &Caller{guard: g}
	return g
}

// V3Users returns Config.V3Users, which is not nil in a unified cluster.
func (g *Guard) V3Users() V3Users { return g.config.V3Users }

// OnChange calls f after each change of users or roles, until stop is called. f must not block. It
// is never called on a member without V3Users.
func (g *Guard) OnChange(f func()) (stop func()) {
	if g.config.V3Users == nil {
		return func() {}
	}
	return g.config.V3Users.OnAuthChange(f)
}
