// Package testcluster gives the tests with other projects' programs and libraries a cluster of etcd or witan with TLS
// and users.
package testcluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/secure"
)

const (
	// patience limits every wait. It is only reached when a test fails.
	patience = 2 * time.Minute
	// requestTimeout limits one attempt of Retry.
	requestTimeout = 10 * time.Second
)

// Config describes a cluster.
type Config struct {
	Kind  procs.Kind
	Flags []string // for every member

	// AlsoPlain gives each member a second client URL without TLS, which is its Client. The peers then use no TLS.
	AlsoPlain bool

	Password      string   // of root and of Users
	Users         []string // they have the role app
	Key, RangeEnd string   // the keys that app may read and write
}

// Cluster is three members that require a password.
type Cluster struct {
	*procs.Cluster
	CAFile  string
	TLSURLs map[*procs.Member]string
	Root    *clientv3.Client

	t      *testing.T
	config Config
}

// Start returns a cluster in which every member has authentication enabled. It ends with the test.
func Start(t *testing.T, config Config) *Cluster {
	dir := t.TempDir()
	flags, err := secure.TLSFlags(dir)
	Must(t, err)
	// With the flags of secure alone, a client would need a certificate, and that would make it root.
	flags = append(flags, "--client-cert-auth=false", "--trusted-ca-file=")
	if config.AlsoPlain {
		certAndKey := filepath.Join(dir, "tls.pem")
		flags = []string{"--cert-file", certAndKey, "--key-file", certAndKey}
	}
	flags = append(flags, "--bcrypt-cost=4")
	processes := New(t, procs.Config{
		Kind: config.Kind, Binary: Binary(t, config.Kind), Members: 3, Groups: 1, Dir: dir,
		HTTPS: !config.AlsoPlain, Extra: append(flags, config.Flags...),
	})
	c := &Cluster{Cluster: processes, CAFile: filepath.Join(dir, "trusted.pem"), TLSURLs: map[*procs.Member]string{}, t: t, config: config}
	for _, m := range c.Members {
		c.TLSURLs[m] = m.Client
		if config.AlsoPlain {
			c.TLSURLs[m] = "https://" + binaries.FreeAddr(t)
			m.Flags = []string{"--listen-client-urls", m.Client + "," + c.TLSURLs[m], "--advertise-client-urls", c.TLSURLs[m]}
		}
	}
	Must(t, processes.Start())
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	Must(t, c.ReadyV3(ctx))
	c.enableAuth(ctx)
	c.CatchUp() // a member that lags would still tell a client that it needs no password
	c.Root = c.connect("root", config.Password)
	return c
}

// New returns members that are not started. When the test ends, their logs are searched for crashes.
func New(t *testing.T, config procs.Config) *procs.Cluster {
	cluster, err := procs.New(config)
	Must(t, err)
	t.Cleanup(func() {
		cluster.Close()
		if crashes, err := cluster.Crashes(); err != nil || len(crashes) > 0 {
			t.Errorf("the logs show crashes: %q, %v", crashes, err)
		}
	})
	return cluster
}

// Binary returns the path of a server: witan's from binaries.Binary, and any other in bin/test, where make puts it.
func Binary(t *testing.T, kind procs.Kind) string {
	if kind == procs.Witan {
		return binaries.Binary(t, "witan")
	}
	dir, err := os.Getwd()
	Must(t, err)
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return filepath.Join(dir, "bin", "test", string(kind))
		}
	}
	t.Fatal("the test does not run in the repository")
	return ""
}

// Must ends the test if err is not nil.
func Must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (c *Cluster) connect(user, password string) *clientv3.Client {
	config := clientv3.Config{Username: user, Password: password, Logger: zap.NewNop()}
	if !c.config.AlsoPlain {
		config.TLS = secure.ClientTLS()
	}
	for _, m := range c.Members {
		config.Endpoints = append(config.Endpoints, m.Client)
	}
	client, err := clientv3.New(config)
	Must(c.t, err)
	c.t.Cleanup(func() { _ = client.Close() })
	return client
}

func (c *Cluster) enableAuth(ctx context.Context) {
	guest := c.connect("", "")
	check := func(_ any, err error) {
		c.t.Helper()
		Must(c.t, err)
	}
	addUser := func(name, role string) {
		check(guest.UserAdd(ctx, name, c.config.Password))
		check(guest.UserGrantRole(ctx, name, role))
	}
	check(guest.RoleAdd(ctx, "app"))
	check(guest.RoleGrantPermission(ctx, "app", c.config.Key, c.config.RangeEnd, clientv3.PermissionType(clientv3.PermReadWrite)))
	addUser("root", "root")
	for _, name := range c.config.Users {
		addUser(name, "app")
	}
	check(guest.AuthEnable(ctx))
}

// Retry repeats an idempotent request until it succeeds, because it may be sent during an election.
func (c *Cluster) Retry(t *testing.T, request func(context.Context) error) {
	t.Helper()
	Must(t, poll.For(patience, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), requestTimeout)
		defer cancel()
		return request(ctx)
	}))
}

// Compact discards the revisions before the given one.
func (c *Cluster) Compact(t *testing.T, revision int64) {
	t.Helper()
	c.Retry(t, func(ctx context.Context) error {
		_, err := c.Root.Compact(ctx, revision, clientv3.WithCompactPhysical())
		if errors.Is(err, rpctypes.ErrCompacted) {
			return nil // an earlier attempt has done it
		}
		return err
	})
}

// CatchUp waits until every member has applied all earlier changes.
func (c *Cluster) CatchUp() {
	for _, m := range c.Members {
		c.LogIn(c.t, m)
	}
}

// LogIn gets a new token from m for the requests of procs, and uses it for a linearizable read. So m has then applied
// all earlier changes.
func (c *Cluster) LogIn(t *testing.T, m *procs.Member) {
	t.Helper()
	c.Retry(t, func(ctx context.Context) error {
		var login struct{ Token string }
		c.SetToken("")
		body := fmt.Sprintf(`{"name":"root","password":%q}`, c.config.Password)
		if err := m.PostJSON(ctx, "/v3/auth/authenticate", body, &login); err != nil {
			return err
		}
		c.SetToken(login.Token)
		return read(ctx, m)
	})
}

// RejectsToken reports whether the token of the last LogIn has expired at m. Asking extends a simple token.
func (c *Cluster) RejectsToken(m *procs.Member) bool {
	err := read(c.t.Context(), m)
	return err != nil && strings.HasSuffix(err.Error(), http.StatusText(http.StatusUnauthorized))
}

func read(ctx context.Context, m *procs.Member) error {
	return m.PostJSON(ctx, "/v3/kv/range", `{"key":"AA=="}`, new(any))
}
