// Package v3api has the services of etcd's v3 API, written once for gRPC and JSON.
//
// An encoding is a grpc.ServiceRegistrar. It gets the services from [Services.Register], and calls their
// methods through [Services.Unary] and [Services.Stream]. Those find out who is calling, and check the permissions.
package v3api

import (
	"context"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3electionpb"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3lockpb"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/auth/password"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/sampling"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/v3kv"
)

// Member is what the services need of a member. *cluster.Node implements it.
type Member interface {
	// Flat returns the v3 key space. Its error says why the member has none yet.
	Flat() (v3kv.Space, error)

	access.Users

	// The rest is for the services Cluster and Maintenance.
	Status() cluster.Status
	EtcdVersion() string
	MoveLeader(ctx context.Context, target uint64) error
	OpenBackup(context.Context) (*store.Backup, error)
	OpenLocalBackup() (*store.Backup, error)

	Members() []cluster.Member
	CurrentMembers(context.Context) ([]cluster.Member, error)
	AddMember(context.Context, cluster.PeerURLs) (cluster.Member, error)
	AddLearner(context.Context, cluster.PeerURLs) (cluster.Member, error)
	PromoteMember(ctx context.Context, id uint64) error
	RemoveMember(ctx context.Context, id uint64) error
	UpdateMember(ctx context.Context, id uint64, urls cluster.PeerURLs) error
}

// Config configures the services.
type Config struct {
	Logger zerolog.Logger
	Memory *budget.Budget // for large responses

	// Closing is canceled when the server begins to close. It ends streams and waits.
	Closing context.Context

	Guard     *access.Guard     // knows who is calling
	Passwords *password.Checker // hashes new passwords

	Monitor  *sampling.Monitor
	Failures *reply.Reporter
	Healthy  func(context.Context) error // returns nil if the member reaches a quorum
	Audited  bool                        // a call's context may have an access.Record

	MaxRequestBytes  int // 0 means no limit
	MaxResponseBytes int // of a response that is built as a whole; 0 means no limit
	ElectionTimeout  time.Duration
	SlowCall         time.Duration // a unary call that takes longer is logged; 0 means none

	Watches               *admission.Limiter // counts the watches of this member
	WatchProgressInterval time.Duration      // of progress_notify; 0 means ten minutes

	Backups *admission.BackupSlots // counts the backups that this member serves
	Convert SnapshotConverter      // nil sends the backup itself
}

// Services are the v3 services of one member. They are safe for concurrent use.
type Services struct {
	member Member
	config Config
	open   openCalls
	slow   slowLog

	partSlots chan struct{} // see newPartSlots

	renewers renewers
}

// New returns the services of m.
func New(m Member, c Config) *Services {
	s := &Services{member: m, config: c, slow: newSlowLog(&c), partSlots: newPartSlots(c.Memory)}
	s.open.services = s
	context.AfterFunc(c.Closing, m.OnAuthChange(s.open.enforce))
	return s
}

// AuthEnabled reports whether either API has auth enabled, as far as this member knows.
func (s *Services) AuthEnabled() bool { return s.config.Guard.AnyAuthEnabled() }

// Register gives all services to an encoding.
func (s *Services) Register(r grpc.ServiceRegistrar) {
	pb.RegisterKVServer(r, kvService{Services: s})
	pb.RegisterLeaseServer(r, leaseService{Services: s})

	pb.RegisterWatchServer(r, watchService{Services: s})
	v3lockpb.RegisterLockServer(r, lockService{Services: s})
	v3electionpb.RegisterElectionServer(r, electionService{Services: s})

	pb.RegisterClusterServer(r, clusterService{Services: s})
	pb.RegisterMaintenanceServer(r, maintenanceService{Services: s})
	pb.RegisterAuthServer(r, authService{Services: s})
}
