//go:build e2e

package etcdclients

import (
	"context"
	"fmt"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/testcluster"
)

const (
	repo = "../../../"

	// password is that of root, and of the users app and renewer, who may use all keys from "/" up to "~".
	password = "story"
	// newsKey is the key that the test writes and the stories watch.
	newsKey = "news"
	// shortTokenTTL is how long a member that has been restarted keeps an unused token.
	shortTokenTTL = 10 * time.Second
)

var must = testcluster.Must

// cluster is three members of etcd or witan that require a password. Each member has two client URLs: one with TLS,
// and one without for the test itself and for a library that has no TLS.
type cluster struct {
	*testcluster.Cluster
	t *testing.T
}

func startCluster(t *testing.T, kind procs.Kind) *cluster {
	return &cluster{t: t, Cluster: testcluster.Start(t, testcluster.Config{
		Kind: kind, AlsoPlain: true, Password: password, Users: []string{"app", "renewer"}, Key: "/", RangeEnd: "~",
		Flags: []string{
			"--watch-progress-notify-interval=1s",
			// A busy machine must not cause an election, because most steps do not repeat a request.
			"--heartbeat-interval=300", "--election-timeout=3000",
		},
	})}
}

// publish writes newsKey exactly once, even if the request has to be repeated.
func (c *cluster) publish(value string) {
	c.Retry(c.t, func(ctx context.Context) error {
		isPublished := clientv3.Compare(clientv3.Value(newsKey), "=", value)
		_, err := c.Root.Txn(ctx).If(isPublished).Else(clientv3.OpPut(newsKey, value)).Commit()
		return err
	})
}

// newsRevision returns the revision of the last publish.
func (c *cluster) newsRevision() (revision int64) {
	c.Retry(c.t, func(ctx context.Context) error {
		news, err := c.Root.Get(ctx, newsKey)
		if err == nil {
			revision = news.Kvs[0].ModRevision
		}
		return err
	})
	return revision
}

// compact discards the revisions before the last publish, and waits until every member has done so.
func (c *cluster) compact() {
	c.Compact(c.t, c.newsRevision())
	c.CatchUp()
}

// leader returns the leader and its member ID.
func (c *cluster) leader() (leader *procs.Member, id uint64) {
	c.Retry(c.t, func(ctx context.Context) error {
		for _, m := range c.Members {
			status, err := c.Root.Status(ctx, m.Client)
			if err != nil {
				return err
			}
			if status.Leader == status.Header.MemberId {
				leader, id = m, status.Leader
				return nil
			}
		}
		return procs.ErrNoLeader
	})
	return leader, id
}

// restartWithShortTokens starts a member that was killed. Each member expires tokens by itself, so the others keep
// the default of five minutes, and no token expires in the steps that do not expect it.
func (c *cluster) restartWithShortTokens(m *procs.Member) {
	m.Flags = append(m.Flags, fmt.Sprint("--auth-token-ttl=", shortTokenTTL.Seconds()))
	must(c.t, m.Start())
	c.LogIn(c.t, m)
}

// awaitTokenExpiry returns when m rejects a token that was last used after this call began. Idle tokens that are older
// have then expired too. Asking about a token extends it, so each attempt needs a new token and a full pause.
func (c *cluster) awaitTokenExpiry(m *procs.Member) {
	poll.Until(c.t, "an unused token expires", func() bool {
		c.LogIn(c.t, m)
		time.Sleep(shortTokenTTL + 2*time.Second) // etcd looks for expired tokens once a second
		return c.RejectsToken(m)
	})
}
