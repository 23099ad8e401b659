package httpapi

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/api/admin"
	"github.com/witan-kv/witan/httpapi/internal/api/clusterreport"
	"github.com/witan-kv/witan/httpapi/internal/api/usageapi"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// Backend is the member behind the API. *cluster.Node implements it. All methods are
// safe for concurrent use.
//
// An error is a *store.Error if the client caused it, and otherwise one of cluster's errors.
type Backend interface {
	// Do executes a write and returns once it is applied on this member. seen is the highest index
	// that the client has seen, or 0.
	Do(ctx context.Context, cmd store.Command, seen uint64) (cluster.Answer, error)
	// Get reads one node or a tree.
	Get(ctx context.Context, r cluster.Read) (cluster.Answer, error)
	// WaitIndex returns when this member knows every change of key, and below it,
	// up to index. A timeout of 0 means the member's request time-out.
	WaitIndex(ctx context.Context, key store.Key, index uint64, timeout time.Duration) error
	// Watch registers a watcher; the Answer has no Event, only positions. The
	// caller closes the watcher.
	Watch(ctx context.Context, req watch.Request) (*watch.Watcher, cluster.Answer, error)
	// CatchUp returns nil once this member has all that was committed before the call, and waits for at least patience.
	CatchUp(ctx context.Context, patience time.Duration) error

	// The other methods are declared by the packages that call them.
	access.Quorum
	admin.Backend
	clusterreport.Backend
	usageapi.Member
	v3api.Member
}
