// Package access finds out who is calling, refuses callers that a route is not for, and records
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
	"github.com/witan-kv/witan/httpapi/internal/failure"
	"github.com/witan-kv/witan/httpapi/password"
	"github.com/witan-kv/witan/internal/loglimit"
)

// Users is the cluster's table of users and roles; see httpapi.Users.
type Users interface {
	Auth(ctx context.Context) (*auth.Table, error)
	LocalAuth() (t *auth.Table, current bool)
}

// Config configures a Guard.
type Config struct {
	Logger    zerolog.Logger
	Failures  *failure.Reporter
	Users     Users
	Passwords *password.Checker
	CertUsers bool            // the common name of a verified client certificate is a user
	CORS      httpserver.CORS // the origins whose pages may make changes
	Audit     *audit.Log      // nil turns auditing off
	ClusterID []string        // the value of X-Etcd-Cluster-Id
}

// Guard authenticates and audits the requests of one member. It is safe for concurrent use.
type Guard struct {
	config        Config
	guest         *Caller // the caller of requests without a user
	refusedLogins loglimit.Counter
}

// New returns a Guard.
func New(c Config) *Guard { return &Guard{config: c, guest: &Caller{users: c.Users}} }
