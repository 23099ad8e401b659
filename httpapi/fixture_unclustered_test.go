package httpapi_test

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/buildinfo"
	"github.com/witan-kv/witan/internal/sampling"
	"github.com/witan-kv/witan/internal/usage"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/v3kv"
)

// unclustered has the methods of a Backend that need peers or the v3 API. Tests of those use a real member.
type unclustered struct{}

var (
	noV3Users = new(v3auth.Table)

	errNoV3    = status.Error(codes.Unavailable, "etcdserver: the v3 API is not served yet")
	errNoPeers = errors.New("the test's member has no peers")
)

func (unclustered) Flat() (v3kv.Space, error)                           { return nil, errNoV3 }
func (unclustered) FlatAuth(context.Context) (*v3auth.Table, error)     { return noV3Users, nil }
func (unclustered) LocalFlatAuth() (*v3auth.Table, bool)                { return noV3Users, true }
func (unclustered) EtcdVersion() string                                 { return buildinfo.V2 }
func (unclustered) Leaving() bool                                       { return false }
func (unclustered) CutOff() <-chan struct{}                             { return nil }
func (unclustered) OpenLocalBackup() (*store.Backup, error)             { return nil, errNoPeers }
func (unclustered) MoveLeader(context.Context, uint64) error            { return errNoPeers }
func (unclustered) PromoteMember(context.Context, uint64) error         { return errNoPeers }
func (unclustered) ScanUsage(context.Context, *usage.Scan) error        { return errNoPeers }
func (unclustered) ServeReports(func(context.Context) []byte)           {}
func (unclustered) FetchReport(context.Context, uint64) ([]byte, error) { return nil, errNoPeers }
func (unclustered) ServeSamples(sampling.Sampler)                       {}

func (unclustered) FetchSample(context.Context, uint64, time.Duration) (*sampling.Sample, error) {
	return nil, errNoPeers
}

func (unclustered) AddLearner(context.Context, cluster.PeerURLs) (cluster.Member, error) {
	return cluster.Member{}, errNoPeers
}

func (unclustered) ChangeFlatAuth(context.Context, *v3auth.Command, func(*v3auth.Table) error) (*v3auth.Table, error) {
	return nil, errNoV3
}
