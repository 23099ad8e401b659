//go:build e2e

package programtest

import (
	"context"
	"crypto/rand"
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

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/secure"
)

// The user of the program under test. Its role covers only the program's own prefix.
const (
	appUser     = "app"
	appPassword = "app-password"
)

// site is a cluster of three members with TLS and authentication.
type site struct {
	cluster *procs.Cluster
	caFile  string
	root    *clientv3.Client
}

// onBothServers runs a test on etcd, and then on witan. The user app may use the keys that begin with prefix.
func onBothServers(t *testing.T, prefix string, test func(*testing.T, *site)) {
	requireSetUp(t)
	controlPassed := t.Run("etcd", func(t *testing.T) { test(t, startSite(t, procs.Etcd37, *etcdBinary, prefix)) })
	if !controlPassed {
		t.Fatal("the test fails on etcd too, so it can say nothing about witan")
	}
	t.Run("witan", func(t *testing.T) { test(t, startSite(t, procs.Witan, *witanBinary, prefix)) })
}

func startSite(t *testing.T, kind procs.Kind, binary, prefix string) *site {
	dir := t.TempDir()
	flags, err := secure.TLSFlags(dir)
	must(t, err)
	// A JWT expires even while it is in use, unlike a simple token.
	tokenKey := filepath.Join(dir, "token.key")
	writeFile(t, tokenKey, rand.Text()+rand.Text())
	flags = append(flags, "--client-cert-auth=false", "--trusted-ca-file=", "--bcrypt-cost=4",
		"--auth-token=jwt,sign-method=HS256,ttl=5s,priv-key="+tokenKey)

	cluster := newCluster(t, procs.Config{Kind: kind, Binary: binary, Members: 3, Groups: 1, Dir: dir, HTTPS: true, Extra: flags})
	must(t, cluster.Start())
	must(t, cluster.ReadyV3(patientContext(t)))
	s := &site{cluster: cluster, caFile: filepath.Join(dir, "trusted.pem")}
	enableAuth(t, s.client(t, "", ""), prefix)
	s.root = s.client(t, "root", secure.RootPassword())
	return s
}

// newCluster returns a cluster that is not started. When the test ends, its logs are searched for crashes.
func newCluster(t *testing.T, config procs.Config) *procs.Cluster {
	cluster, err := procs.New(config)
	must(t, err)
	t.Cleanup(func() {
		cluster.Close()
		if crashes, err := cluster.Crashes(); err != nil || len(crashes) > 0 {
			t.Errorf("the logs show crashes: %q, %v", crashes, err)
		}
	})
	return cluster
}

func enableAuth(t *testing.T, c *clientv3.Client, prefix string) {
	ctx := patientContext(t)
	check := func(_ any, err error) {
		t.Helper()
		must(t, err)
	}
	for name, password := range map[string]string{"root": secure.RootPassword(), appUser: appPassword} {
		check(c.RoleAdd(ctx, name))
		check(c.UserAdd(ctx, name, password))
		check(c.UserGrantRole(ctx, name, name))
	}
	readWrite := clientv3.PermissionType(clientv3.PermReadWrite)
	check(c.RoleGrantPermission(ctx, appUser, prefix, clientv3.GetPrefixRangeEnd(prefix), readWrite))
	check(c.AuthEnable(ctx))
}

// addresses returns HOST:PORT of each member, separated by commas.
func (s *site) addresses() string {
	var addresses []string
	for _, m := range s.cluster.Members {
		addresses = append(addresses, procs.Address(m.Client))
	}
	return strings.Join(addresses, ",")
}

func (s *site) client(t *testing.T, user, password string) *clientv3.Client {
	c, err := clientv3.New(clientv3.Config{
		Endpoints: strings.Split(s.addresses(), ","), TLS: secure.ClientTLS(),
		Username: user, Password: password, Logger: zap.NewNop(),
	})
	must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// asRoot repeats a request until it succeeds, because it may be sent during an election.
func (s *site) asRoot(t *testing.T, request func(context.Context, *clientv3.Client) error) {
	t.Helper()
	eventually(t, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		return request(ctx, s.root)
	})
}

// commit applies the operations in one transaction.
func (s *site) commit(t *testing.T, operations ...clientv3.Op) (revision int64) {
	t.Helper()
	s.asRoot(t, func(ctx context.Context, c *clientv3.Client) error {
		response, err := c.Txn(ctx).Then(operations...).Commit()
		if err == nil {
			revision = response.Header.Revision
		}
		return err
	})
	return revision
}

// throughFaults calls work on the healthy cluster, and again after each fault. Each call has a new round number.
func (s *site) throughFaults(t *testing.T, work func(t *testing.T, round int)) {
	round := 0
	after := func(fault string) {
		round++
		if !t.Run(fault, func(t *testing.T) { work(t, round) }) {
			t.FailNow()
		}
	}
	after("no fault")
	s.awaitExpiredTokens(t)
	after("an expired token")
	s.compact(t)
	after("a compaction")
	// Each member is killed in turn, which includes the leader and the member that the program uses.
	for _, m := range s.cluster.Members {
		s.compact(t) // so that a watch cannot resume where it was
		must(t, m.Kill())
		after(m.Name + " killed")
		must(t, m.Start())
		must(t, m.Await(patientContext(t), 100*time.Millisecond, func(context.Context) error {
			_, err := logIn(m)
			return err
		}))
	}
}

func logIn(m *procs.Member) (token string, err error) {
	var response struct{ Token string }
	body := fmt.Sprintf(`{"name":%q,"password":%q}`, appUser, appPassword)
	err = m.PostJSON(context.Background(), "/v3/auth/authenticate", body, &response)
	return response.Token, err
}

// awaitExpiredTokens waits until a new token is rejected. Every token that the program had before is then expired too.
func (s *site) awaitExpiredTokens(t *testing.T) {
	m := s.cluster.Members[0]
	var token string
	eventually(t, func() (err error) {
		token, err = logIn(m)
		return err
	})
	s.cluster.SetToken(token)
	defer s.cluster.SetToken("")
	eventually(t, func() error {
		err := m.PostJSON(t.Context(), "/v3/kv/range", `{"key":"AA=="}`, new(any))
		if err != nil && strings.HasSuffix(err.Error(), http.StatusText(http.StatusUnauthorized)) {
			return nil
		}
		return errors.Join(errors.New("the token has not expired"), err)
	})
}

// compact discards all history. It first writes keys that the program does not watch, so that the revision which
// follows the program's last event is discarded too.
func (s *site) compact(t *testing.T) {
	s.commit(t, clientv3.OpPut("unrelated", "1"))
	revision := s.commit(t, clientv3.OpPut("unrelated", "2"))
	s.asRoot(t, func(ctx context.Context, c *clientv3.Client) error {
		_, err := c.Compact(ctx, revision, clientv3.WithCompactPhysical())
		if errors.Is(err, rpctypes.ErrCompacted) {
			return nil // an earlier attempt has done it
		}
		return err
	})
}
