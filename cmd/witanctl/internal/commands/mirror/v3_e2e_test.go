//go:build e2e

package mirror_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/testutil/binaries"
)

var v3Keys = flag.Int("v3-keys", 5000, "the keys that TestE2EMigrateV3UnderLoad starts with")

// TestE2EMigrateV3UnderLoad moves from etcd while that takes puts, transactions, deletes and
// leases, and kills the command on the way.
func TestE2EMigrateV3UnderLoad(t *testing.T) {
	t.Parallel()
	p := connectV3(t, binaries.StartEtcd(t), binaries.Start(t))
	p.source.fill("app/", *v3Keys, "first")
	var steps atomic.Int64
	load := func(n int) { // the number of steps is bounded, so that a slow destination can catch up
		var writers sync.WaitGroup
		for range 4 {
			writers.Go(func() {
				for range n / 4 {
					writeV3Load(p.source, steps.Add(1))
				}
			})
		}
		writers.Wait()
	}
	args := []string{"migrate", "--api", "3", "--from", p.from.url, "--to", p.to.url, "--follow", "--state-file", filepath.Join(t.TempDir(), "state")}

	first := startWitanctl(t, args...)
	for steps.Load() < int64(*v3Keys/5) && !strings.Contains(first.Log(), "Copied") {
		load(12)
	}
	duringCopy := steps.Load()
	first.await(t, "Copied")
	load(200)
	first.Kill()
	load(200)
	second := startWitanctl(t, args...)
	load(200)
	second.await(t, "Resumed")
	load(200)
	second.await(t, fmt.Sprintf("Safe to switch at source revision %d,", p.source.put("last", "1", 0)))
	if second.Stop(t, os.Interrupt).ExitStatus() != 0 {
		t.Errorf("it ended with %v", second.Cmd.ProcessState)
	}

	p.expectEqual("", "")
	leases := expectLeases(p)
	expectWholeTransactions(p.destination)
	t.Logf("%d keys and %d leases are equal after %d steps of the writers, %d of them during the first copy",
		len(p.source.keys("")), leases, steps.Load(), duringCopy)
}

// writeV3Load makes the nth step of the load.
func writeV3Load(s v3server, n int64) {
	key, value := fmt.Sprint("app/", rand.N(*v3Keys)), fmt.Sprint(n)
	switch n % 6 {
	case 0:
		s.put(key, value, 0)
	case 1:
		s.txn(clientv3.OpPut("pair/a", value), clientv3.OpPut(key, value), clientv3.OpPut("pair/b", value))
	case 2:
		s.txn(clientv3.OpDelete(key, clientv3.WithRange(key+"2")))
	case 3:
		s.put(key, value, s.grant(0, hour+n))
	case 4:
		lease := s.grant(0, hour)
		s.put(key, value, lease)
		s.revoke(lease)
	case 5:
		s.grant(0, hour)
	}
}

// expectLeases checks that the source's leases can be renewed at the destination, and returns their number.
func expectLeases(p v3pair) int {
	all, err := p.source.Leases(p.t.Context())
	if err != nil {
		p.t.Fatal(err)
	}
	for _, l := range all.Leases {
		if r, err := p.destination.KeepAliveOnce(p.t.Context(), l.ID); err != nil || r.TTL != p.source.granted(l.ID) {
			p.t.Errorf("lease %x: %v, %v", l.ID, r, err)
		}
	}
	return len(all.Leases)
}

// expectWholeTransactions checks that the two keys of the pair have only changed together since the first copy.
func expectWholeTransactions(s v3server) {
	a, b := s.key("pair/a"), s.key("pair/b")
	for a.Version > 1 && b.Version > 1 {
		if a.ModRevision != b.ModRevision || !cmp.Equal(a.Value, b.Value) {
			s.t.Fatalf("a part of a transaction: %v and %v", a, b)
		}
		kvs := s.list("pair/", clientv3.WithPrefix(), clientv3.WithRev(a.ModRevision-1))
		a, b = kvs[0], kvs[1]
	}
}

func TestE2EMirrorV3WithEtcd(t *testing.T) {
	t.Parallel()
	etcd, witan := binaries.StartEtcd(t), binaries.Start(t)
	p := connectV3(t, etcd, witan)
	testV2ToV3(p)
	testV3HistoryGone(p) // etcd 3.4 would lose the delete in the compacted revision
	testV3TakenLease(p)
	testV3Resume(connectV3(t, witan, etcd))

	ctx := t.Context()
	p.source.put("own/a", "1", p.source.grant(0, hour))
	for _, user := range []string{"root", "reader"} {
		p.source.check(p.source.UserAdd(ctx, user, "secret"))
		p.source.check(p.source.RoleAdd(ctx, user))
		p.source.check(p.source.UserGrantRole(ctx, user, user))
	}
	p.source.check(p.source.RoleGrantPermission(ctx, "reader", "own/", "own0", clientv3.PermissionType(clientv3.PermRead)))
	p.source.check(p.source.AuthEnable(ctx))
	p.run("mirror --api 3 --from-username reader:secret", cli.ExitServer, "source: etcdserver: permission denied")
	p.run("migrate --overwrite", 0, "Give --from-username and --username of users who may read them.\nLost: Auth of v3 is enabled at the source")
	p.run("migrate --api 3 own/ --from-username reader:secret --accept auth --follow --until-quiet 1ms", 0, "the same 1 key and")
}
