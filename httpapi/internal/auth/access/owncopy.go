package access

import (
	"context"
	"net/http"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi/internal/reply"
)

// This file has the one exception to the lease on users and roles. A member that is cut off from its quorum gives
// a backup of its own copy to whoever is root in that copy (docs/backup.md). Nothing else may be granted that way.

// ownCopyKey is the context key of a request that has passed orOwnCopy. Its value says whether the member was cut off.
type ownCopyKey struct{}

// Quorum is what a member knows of its quorum. *cluster.Node implements it, and explains the methods.
type Quorum interface {
	Healthy(context.Context) error
	CutOff() <-chan struct{}
}

// BackupContext returns the context for a request of a backup, once the member has reached a quorum or is cut off.
func (g *Guard) BackupContext(ctx context.Context) (context.Context, error) {
	return g.orOwnCopy(ctx, g.config.Quorum.Healthy)
}

// Fail responds with an error of BackupContext.
func (g *Guard) Fail(w http.ResponseWriter, r *http.Request, err error) {
	w.Header()[reply.HeaderClusterID] = g.config.ClusterID
	g.config.Failures.V2(r, err).Write(w)
}

// orOwnCopy calls await, which needs a quorum, and gives up as soon as the member is cut off. Under the context
// that it then returns, callers are judged by the member's own tables.
func (g *Guard) orOwnCopy(ctx context.Context, await func(context.Context) error) (context.Context, error) {
	cutOff := g.config.Quorum.CutOff()
	if !isClosed(cutOff) {
		attempt, cancel := context.WithCancel(ctx)
		defer cancel()
		go func() {
			select {
			case <-cutOff:
				cancel()
			case <-attempt.Done():
			}
		}()
		if err := await(attempt); err == nil || !isClosed(cutOff) {
			return context.WithValue(ctx, ownCopyKey{}, false), err
		}
	}
	return context.WithValue(ctx, ownCopyKey{}, true), nil
}

// UsesOwnCopy reports whether BackupContext or LoginContext has found the member cut off.
func UsesOwnCopy(ctx context.Context) bool { return ctx.Value(ownCopyKey{}) == true }

// CutOff reports whether the member is cut off from its quorum now.
func (g *Guard) CutOff() bool { return isClosed(g.config.Quorum.CutOff()) }

// LoginContext returns the context for a login to the v3 API. Root may log in at a member that is cut off, since
// etcd's clients ask for a snapshot only with a token. That token is void wherever the password has changed meanwhile.
func (g *Guard) LoginContext(ctx context.Context, name string) (context.Context, error) {
	if t, current := g.localTables(); current || !t.makesRoot(name) {
		return ctx, nil
	}
	return g.orOwnCopy(ctx, func(ctx context.Context) error {
		_, err := g.currentTables(ctx)
		return err
	})
}

// makesRoot reports whether a login to the v3 API under this name would give the role root.
func (t tables) makesRoot(name string) bool {
	if t.v3.Enabled {
		login := loginOf(t.v3, name)
		return login.rightsUnder(t.v3).NotRoot == nil
	}
	return t.v2.Grant(v2auth.Caller{User: name, Hash: t.v2.Users[name].Hash}).IsRoot()
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
