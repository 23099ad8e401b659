//go:build e2e

package programtest

import (
	"context"
	"crypto/rand"
	"path/filepath"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/testcluster"
)

// The user of the program under test. Its role covers only the program's own prefix.
const (
	appUser     = "app"
	appPassword = "app-password"
)

// site is a cluster of three members with TLS and authentication.
type site struct{ *testcluster.Cluster }

// onBothServers runs a test on etcd, and then on witan. The user app may use the keys that begin with prefix.
func onBothServers(t *testing.T, prefix string, test func(*testing.T, *site)) {
	requireSetUp(t)
	controlPassed := t.Run("etcd", func(t *testing.T) { test(t, startSite(t, procs.Etcd37, prefix)) })
	if !controlPassed {
		t.Fatal("the test fails on etcd too, so it can say nothing about witan")
	}
	t.Run("witan", func(t *testing.T) { test(t, startSite(t, procs.Witan, prefix)) })
}

func startSite(t *testing.T, kind procs.Kind, prefix string) *site {
	// A JWT expires even while it is in use, unlike a simple token.
	tokenKey := filepath.Join(t.TempDir(), "token.key")
	writeFile(t, tokenKey, rand.Text()+rand.Text())
	return &site{testcluster.Start(t, testcluster.Config{
		Kind: kind, Password: appPassword, Users: []string{appUser}, Key: prefix, RangeEnd: clientv3.GetPrefixRangeEnd(prefix),
		Flags: []string{"--auth-token=jwt,sign-method=HS256,ttl=5s,priv-key=" + tokenKey},
	})}
}

// addresses returns HOST:PORT of each member, separated by commas.
func (s *site) addresses() string {
	var addresses []string
	for _, m := range s.Members {
		addresses = append(addresses, procs.Address(m.Client))
	}
	return strings.Join(addresses, ",")
}

// commit applies the operations in one transaction.
func (s *site) commit(t *testing.T, operations ...clientv3.Op) (revision int64) {
	t.Helper()
	s.Retry(t, func(ctx context.Context) error {
		response, err := s.Root.Txn(ctx).Then(operations...).Commit()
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
	for _, m := range s.Members {
		s.compact(t) // so that a watch cannot resume where it was
		must(t, m.Kill())
		after(m.Name + " killed")
		must(t, m.Start())
		s.LogIn(t, m)
	}
}

// awaitExpiredTokens waits until a new token is rejected. Every token that the program had before is then expired too.
func (s *site) awaitExpiredTokens(t *testing.T) {
	m := s.Members[0]
	s.LogIn(t, m)
	poll.Until(t, "the token expires", func() bool { return s.RejectsToken(m) })
}

// compact discards all history. It first writes keys that the program does not watch, so that the revision which
// follows the program's last event is discarded too.
func (s *site) compact(t *testing.T) {
	s.commit(t, clientv3.OpPut("unrelated", "1"))
	s.Compact(t, s.commit(t, clientv3.OpPut("unrelated", "2")))
}
