// Package admin serves the routes that are about the cluster and not its keys: members, users and
// roles, statistics, backups, probes, profiles and the API's documentation.
package admin

import (
	"context"
	"time"

	"github.com/go-playground/validator/v10"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/auth/password"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/v3kv"
)

// Backend is the part of httpapi.Backend that these routes need.
type Backend interface {
	access.Users
	// Auth returns v2's table with every acknowledged change.
	Auth(ctx context.Context) (*v2auth.Table, error)
	// LocalAuth returns this member's table of v2 without blocking, and whether it is known to be current.
	LocalAuth() (t *v2auth.Table, current bool)
	// ChangeAuthIf changes v2's table on all members, if allow accepts the very tables, of both APIs, that the
	// change meets. A rejection is a *v2auth.Error.
	ChangeAuthIf(ctx context.Context, cmd *v2auth.Command, allow func() error) (before, after *v2auth.Table, err error)

	// Members returns the desired membership, by ascending id. A member is listed from the moment
	// its addition is committed until its removal has reached every group.
	Members() []cluster.Member
	// Leader returns the member that leads the cluster, if one is known.
	Leader() (cluster.Member, bool)
	// AddMember adds a member that has not started yet.
	AddMember(ctx context.Context, peerURLs cluster.PeerURLs) (cluster.Member, error)
	// RemoveMember removes a member permanently.
	RemoveMember(ctx context.Context, id uint64) error
	// UpdateMember changes the peer URLs of a member.
	UpdateMember(ctx context.Context, id uint64, peerURLs cluster.PeerURLs) error

	// OpenBackup pins the current state of the cluster for a backup. The caller closes the result.
	OpenBackup(ctx context.Context) (*store.Backup, error)
	// OpenLocalBackup is OpenBackup for this member's own copy, which needs no quorum.
	OpenLocalBackup() (*store.Backup, error)

	// Flat returns the v3 key space. Its error says why the member has none yet.
	Flat() (v3kv.Space, error)

	// EtcdVersion returns the version of etcd for /version.
	EtcdVersion() string
	// Status reports on this member.
	Status() cluster.Status
	// Healthy returns nil if a quorum read succeeds.
	Healthy(ctx context.Context) error
	// CaughtUp reports whether the member has caught up with its cluster since it started.
	CaughtUp() bool
	// ReadOnly reports whether writes are rejected because the disk is nearly full.
	ReadOnly() bool
	// Leaving reports whether writes are rejected because the member's removal has begun.
	Leaving() bool
}

// Config configures a Server. All fields are required.
type Config struct {
	Logger    zerolog.Logger
	Failures  *reply.Reporter
	Guard     *access.Guard
	Passwords *password.Checker
	Backups   *admission.BackupSlots // counts the backups that this member serves
	ClusterID []string               // the value of X-Etcd-Cluster-Id, shared by all responses

	// These are the fields of httpapi.Config.
	AuthGuest  string
	ClusterKey bool
	Pprof      bool
	NoConsole  bool
	Now        func() time.Time

	// ShuttingDown reports whether clients should move to other members.
	ShuttingDown func() bool
}

// Server has the handlers of the administrative routes. It is safe for concurrent use.
type Server struct {
	backend   Backend
	config    Config
	validator *validator.Validate // validates JSON bodies
}
