// Package admin serves the routes that are about the cluster and not its keys: members, users and
// roles, statistics, backups, probes, profiles and the API's documentation.
package admin

import (
	"context"
	"time"

	"github.com/go-playground/validator/v10"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/httpapi/apidocs"
	"github.com/witan-kv/witan/httpapi/internal/access"
	"github.com/witan-kv/witan/httpapi/internal/failure"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/password"
	"github.com/witan-kv/witan/store"
)

// Backend is the part of httpapi.Backend that has no keys.
type Backend interface {
	access.Users
	ChangeAuth(ctx context.Context, cmd *auth.Command) (before, after *auth.Table, err error)

	Members() []cluster.Member
	Leader() (cluster.Member, bool)
	AddMember(ctx context.Context, peerURLs cluster.PeerURLs) (cluster.Member, error)
	RemoveMember(ctx context.Context, id uint64) error
	UpdateMember(ctx context.Context, id uint64, peerURLs cluster.PeerURLs) error

	OpenBackup(ctx context.Context) (*store.Backup, error)

	Status() cluster.Status
	Healthy(ctx context.Context) error
	CaughtUp() bool
	ReadOnly() bool
}

// Config configures a Server. All fields are required.
type Config struct {
	Logger    zerolog.Logger
	Failures  *failure.Reporter
	Guard     *access.Guard
	Passwords *password.Checker
	ClusterID []string // the value of X-Etcd-Cluster-Id, shared by all responses

	// These are the fields of httpapi.Config.
	Version, AuthGuest string
	Pprof              bool
	Now                func() time.Time

	// ShuttingDown reports whether clients should move to other members.
	ShuttingDown func() bool
}

// Server has the handlers of the administrative routes. It is safe for concurrent use.
type Server struct {
	backend   Backend
	config    Config
	versions  []byte              // the response body of /version
	validator *validator.Validate // validates JSON bodies
	backups   chan struct{}       // semaphore: backups that are being served
}

// New returns a Server for b. It warns if auth is enabled but open to everybody.
func New(b Backend, c Config) *Server {
	s := &Server{backend: b, config: c, versions: encodeVersions(c.Version), validator: validator.New(), backups: make(chan struct{}, maxBackups)}
	users, _ := b.LocalAuth()
	s.warnOfOpenGuest(users)
	return s
}

// Handlers returns the handlers for the rows of route.Table that this package serves.
func (s *Server) Handlers() route.Handlers {
	users, roles := s.authList(listUsers), s.authList(listRoles)
	all := route.Handlers{
		route.Members:        s.handleMembers,
		route.Members + "/*": s.handleMembers,
		"/v2/machines":       s.handleMachines,

		"/v2/auth/enable":  s.authResource(s.showEnabled, s.enableAuth, s.disableAuth),
		"/v2/auth/whoami":  s.authList(s.showCaller),
		"/v2/auth/users":   users,
		"/v2/auth/users/*": collection(users, s.authResource(s.showUser, s.putUser, s.deleteUser)),
		"/v2/auth/roles":   roles,
		"/v2/auth/roles/*": collection(roles, s.authResource(s.showRole, s.putRole, s.deleteRole)),

		"/v2/stats/store":  s.handleStoreStats,
		"/v2/stats/self":   s.handleSelfStats,
		"/v2/stats/leader": s.handleLeaderStats,
		"/v2/stats/groups": s.handleGroupStats,
		"/v2/backup":       s.handleBackup,

		"/version": s.handleVersion,
		"/health":  s.handleHealth,
		"/readyz":  s.handleReady,

		"/":             handleIndex,
		"/openapi.yaml": handleDocument,
		"/openapi.json": handleDocumentJSON,
		"/docs":         redirectToDocs,
		"/docs/":        apidocs.Serve,
		"/docs/{file}":  apidocs.Serve,
	}
	if s.config.Pprof {
		all["/debug/pprof/*"] = handleProfile
	}
	return all
}
