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
	"github.com/witan-kv/witan/httpapi/internal/access"
	"github.com/witan-kv/witan/httpapi/internal/backupslot"
	"github.com/witan-kv/witan/httpapi/internal/reply"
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
	Failures  *reply.Reporter
	Guard     *access.Guard
	Passwords *password.Checker
	Backups   *backupslot.Slots // counts the backups that this member serves
	ClusterID []string          // the value of X-Etcd-Cluster-Id, shared by all responses

	// These are the fields of httpapi.Config.
	AuthGuest  string
	ClusterKey bool
	Pprof      bool
	NoConsole  bool
	Now        func() time.Time

	// Version returns the version of etcd for /version.
	Version func() string
	// ShuttingDown reports whether clients should move to other members.
	ShuttingDown func() bool
}

// Server has the handlers of the administrative routes. It is safe for concurrent use.
type Server struct {
	backend   Backend
	config    Config
	validator *validator.Validate // validates JSON bodies
}
