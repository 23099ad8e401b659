//go:build e2e

package etcdclients

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/openapi/client/witantest"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/secure"
)

const (
	repo = "../../"

	// password is that of root, and of the users app and renewer, who may use all keys from "/" up to "~".
	password = "story"
	// newsKey is the key that the test writes and the stories watch.
	newsKey = "news"
	// shortTokenTTL is how long a member that has been restarted keeps an unused token.
	shortTokenTTL = 10 * time.Second
	// requestTimeout limits one attempt of a request that the test repeats.
	requestTimeout = 10 * time.Second
)

// cluster is three members of etcd or witan that require a password. Each member has two client URLs: one with TLS,
// and one without for the test itself and for a library that has no TLS.
type cluster struct {
	*procs.Cluster
	t       *testing.T
	caFile  string
	tlsURLs map[*procs.Member]string
	root    *clientv3.Client
}

func startCluster(t *testing.T, kind procs.Kind) *cluster {
	// The flags of secure would make the libraries log in with root's certificate, so only its files are used.
	dir := t.TempDir()
	_, err := secure.TLSFlags(dir)
	must(t, err)
	certAndKey, caFile := filepath.Join(dir, "tls.pem"), filepath.Join(dir, "trusted.pem")

	processes, err := procs.New(procs.Config{
		Kind: kind, Binary: binary(t, kind), Members: 3, Groups: 1, Dir: dir,
		Extra: []string{
			"--cert-file", certAndKey, "--key-file", certAndKey, "--bcrypt-cost=4",
			"--watch-progress-notify-interval=1s",
			// A busy machine must not cause an election, because most steps do not repeat a request.
			"--heartbeat-interval=300", "--election-timeout=3000",
		},
	})
	must(t, err)
	t.Cleanup(processes.Close)

	c := &cluster{Cluster: processes, t: t, caFile: caFile, tlsURLs: map[*procs.Member]string{}}
	for _, m := range c.Members {
		c.tlsURLs[m] = "https://" + witantest.FreeAddr(t)
		m.Flags = []string{"--listen-client-urls", m.Client + "," + c.tlsURLs[m], "--advertise-client-urls", c.tlsURLs[m]}
	}
	must(t, c.Start())
	ctx, cancel := context.WithTimeout(t.Context(), 2*poll.Limit)
	defer cancel()
	must(t, c.ReadyV3(ctx))
	c.enableAuth(ctx)
	return c
}

func binary(t *testing.T, kind procs.Kind) string {
	if kind == procs.Witan {
		return witantest.Binary(t, "witan")
	}
	return absolute(t, repo+"bin/test/etcd-3.7")
}

func (c *cluster) enableAuth(ctx context.Context) {
	config := clientv3.Config{Username: "root", Password: password, Logger: zap.NewNop()}
	for _, m := range c.Members {
		config.Endpoints = append(config.Endpoints, m.Client)
	}
	root, err := clientv3.New(config)
	must(c.t, err)
	c.t.Cleanup(func() { _ = root.Close() })
	c.root = root

	_, err = root.RoleAdd(ctx, "app")
	must(c.t, err)
	_, err = root.RoleGrantPermission(ctx, "app", "/", "~", clientv3.PermissionType(clientv3.PermReadWrite))
	must(c.t, err)
	for user, role := range map[string]string{"root": "root", "app": "app", "renewer": "app"} {
		_, err = root.UserAdd(ctx, user, password)
		must(c.t, err)
		_, err = root.UserGrantRole(ctx, user, role)
		must(c.t, err)
	}
	_, err = root.AuthEnable(ctx)
	must(c.t, err)

	// A member that lags would still tell a library that it needs no password.
	c.catchUp()
}

// catchUp waits until every member has applied all earlier changes.
func (c *cluster) catchUp() {
	for _, m := range c.Members {
		c.logIn(m)
	}
}

// retry repeats an idempotent request until it succeeds.
func (c *cluster) retry(request func(context.Context) error) {
	c.t.Helper()
	poll.UntilNil(c.t, func() error {
		ctx, cancel := context.WithTimeout(c.t.Context(), requestTimeout)
		defer cancel()
		return request(ctx)
	})
}

// publish writes newsKey exactly once, even if the request has to be repeated.
func (c *cluster) publish(value string) {
	c.retry(func(ctx context.Context) error {
		isPublished := clientv3.Compare(clientv3.Value(newsKey), "=", value)
		_, err := c.root.Txn(ctx).If(isPublished).Else(clientv3.OpPut(newsKey, value)).Commit()
		return err
	})
}

// newsRevision returns the revision of the last publish.
func (c *cluster) newsRevision() (revision int64) {
	c.retry(func(ctx context.Context) error {
		news, err := c.root.Get(ctx, newsKey)
		if err == nil {
			revision = news.Kvs[0].ModRevision
		}
		return err
	})
	return revision
}

// compact discards the revisions before the last publish, and waits until every member has done so.
func (c *cluster) compact() {
	revision := c.newsRevision()
	c.retry(func(ctx context.Context) error {
		_, err := c.root.Compact(ctx, revision)
		if errors.Is(err, rpctypes.ErrCompacted) {
			return nil
		}
		return err
	})
	c.catchUp()
}

// leader returns the leader and its member ID.
func (c *cluster) leader() (leader *procs.Member, id uint64) {
	c.retry(func(ctx context.Context) error {
		for _, m := range c.Members {
			status, err := c.root.Status(ctx, m.Client)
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
	c.logIn(m)
}

// logIn gets a new token from m for the requests of procs, and uses it for a linearizable read. So m has then applied
// all earlier changes.
func (c *cluster) logIn(m *procs.Member) {
	c.retry(func(ctx context.Context) error {
		var login struct{ Token string }
		c.SetToken("")
		err := m.PostJSON(ctx, "/v3/auth/authenticate", `{"name":"root","password":"`+password+`"}`, &login)
		if err != nil {
			return err
		}
		c.SetToken(login.Token)
		return read(ctx, m)
	})
}

// awaitTokenExpiry returns when m rejects a token that was last used after this call began. Idle tokens that are older
// have then expired too. Asking about a token extends it, so each attempt needs a new token and a full pause.
func (c *cluster) awaitTokenExpiry(m *procs.Member) {
	poll.Until(c.t, "an unused token expires", func() bool {
		c.logIn(m)
		time.Sleep(shortTokenTTL + 2*time.Second) // etcd looks for expired tokens once a second
		err := read(c.t.Context(), m)
		return err != nil && strings.Contains(err.Error(), http.StatusText(http.StatusUnauthorized))
	})
}

func read(ctx context.Context, m *procs.Member) error {
	return m.PostJSON(ctx, "/v3/kv/range", `{"key":"AA=="}`, new(any))
}

func absolute(t *testing.T, path string) string {
	path, err := filepath.Abs(path)
	must(t, err)
	return path
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
