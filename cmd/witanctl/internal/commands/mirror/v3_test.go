package mirror_test

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// A copy takes all of the source's leases, and some tests compact. So those that share servers run in a fixed order.
func TestMirrorV3(t *testing.T) {
	start := func(t *testing.T) (from, to *binaries.Member) {
		return binaries.Start(t), binaries.Start(t, "--max-txn-ops", "50", "--max-request-bytes", "100000")
	}
	from, to := start(t)
	tests := map[string]func(v3pair){
		"once": testV3Once, "one cluster": testV3OneCluster, "follow": testV3Follow, "resume": testV3Resume, "taken id": testV3TakenLease,
		"compaction during the copy": testV3Compaction, "write during the comparison": testV3LateWrite, "make-mirror": testMakeMirror, "from v2": testV2ToV3,
	}
	for _, name := range slices.Sorted(maps.Keys(tests)) {
		t.Run(name, func(t *testing.T) { tests[name](connectV3(t, from, to)) })
	}
	t.Run("outage", func(t *testing.T) { testV3Outage(connectV3(t, from, to), from, to) })
	for name, test := range map[string]func(v3pair){"history is gone": testV3HistoryGone, "life of leases": testV3LeaseLife, "refresh in v2": testV2ToV3Refresh} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			from, to := start(t)
			test(connectV3(t, from, to))
		})
	}
}

func testV3Once(p v3pair) {
	lease, bare := p.source.grant(0, hour), p.source.grant(-7, 2*hour)
	p.source.fill("once/n", 150, "1")
	p.source.txn(clientv3.OpPut("once/", ""), clientv3.OpPut("once/\xff\x00", "\xfe"), clientv3.OpPut("once0", "outside"))
	p.source.put("once/leased", "1", lease)
	p.destination.txn(clientv3.OpPut("copy:leased", "1"), clientv3.OpPut("copy:n0", "0"), clientv3.OpPut("copy:\xff\xff", "0"), clientv3.OpPut("copy;", "outside"))

	const keys = " --api 3 once/ --to-prefix copy:"
	p.run("mirror"+keys, 1, `such as "copy:leased"; --verify lists it`)
	p.run("mirror --api 3 typo/ --to-prefix copy: --overwrite", 1, `no v3 key that begins with "typo/"`)
	p.run("mirror --to-api 2"+keys, 1, "cannot be copied into v2")
	p.run("mirror --api 3 once/ --to-prefix= --overwrite", 1, "would have no name")
	p.run("mirror --verify"+keys, 1, "missing\tcopy:\nlease\tcopy:leased\nvalue\tcopy:n0\nmissing\tcopy:n1\n")
	p.run("mirror --verify"+keys, 1, "extra\t\"copy:\\xff\\xff\"\n")
	p.run("migrate --overwrite"+keys, 0, "both sides have the same 153 keys and ")
	p.expectEqual("once/", "copy:")
	if p.destination.granted(lease) != hour || p.destination.granted(bare) != 2*hour || p.destination.key("copy;") == nil {
		p.t.Error("a lease is missing, or a key outside the prefix")
	}
	p.run("mirror"+keys, 0, ", 0 writes.")
	p.destination.revoke(bare)
	p.run("mirror --verify"+keys, 1, "missing\tlease -000000000000007\n")
	p.source.revoke(bare)

	p.source.put("large/a", strings.Repeat("x", 100_000), 0)
	p.run("mirror --api 3 large/", cli.ExitServer, `write "large/a" with 100007 bytes: destination: etcdserver: request is too large; raise`)
	p.source.txn(clientv3.OpDelete("large/a"))
}

func testV3OneCluster(p v3pair) {
	lease := p.source.grant(0, hour)
	p.source.put("self/a", "1", lease)
	p.to, p.destination = p.from, p.source
	p.run("mirror --api 3 self/ --to-prefix self/again/", 1, "overlap")
	p.run("mirror --api 3 self/ --to-prefix twin/ --state-key self/state", 1, "must be outside PREFIX")
	p.run("migrate --api 3 self/ --to-prefix twin/", 0, "the same 1 key.")
	p.expectEqual("self/", "twin/")
}

func testV3Follow(p v3pair) {
	p.source.fill("follow/many/", 120, "1")
	out, stop := p.start("mirror --api 3 --follow follow/")
	out.await(p.t, "Copied")
	lease := p.source.grant(0, hour)
	for i := range 10 {
		value := fmt.Sprint(i)
		p.source.txn(clientv3.OpPut("follow/a", value), clientv3.OpPut("elsewhere", value), clientv3.OpPut("follow/b", value, clientv3.WithLease(lease)))
	}
	p.awaitKeys("follow/")
	seen := map[string]bool{}
	for a, revision := p.destination.key("follow/a"), int64(0); a.CreateRevision+revision <= a.ModRevision; revision++ {
		kvs := p.destination.list("follow/a", clientv3.WithRange("follow/c"), clientv3.WithRev(a.CreateRevision+revision))
		if seen[string(kvs[0].Value)] = true; len(kvs) != 2 || !cmp.Equal(kvs[0].Value, kvs[1].Value) {
			p.t.Errorf("a part of a transaction: %v", kvs)
		}
	}
	if len(seen) != 10 {
		p.t.Errorf("the destination has had the values %v", seen)
	}
	large := strings.Repeat("x", 60_000)
	p.source.txn(clientv3.OpPut("follow/large/1", large), clientv3.OpPut("follow/large/2", large))
	p.source.txn(clientv3.OpDelete("follow/many/", clientv3.WithPrefix()))
	p.source.revoke(lease)
	p.awaitKeys("follow/")
	if code := stop(); code != 0 || !strings.Contains(out.String(), "is applied in parts") {
		p.t.Errorf("exit code %d", code)
	}
}

func testV3Resume(p v3pair) {
	const line = "migrate --api 3 resume/ --follow --until-quiet 1ms --state-key resume/state"
	kept, ended := p.source.grant(0, hour), p.source.grant(0, hour)
	p.source.put("resume/kept", "1", kept)
	p.run(line, 0, "Copied")
	p.run("mirror --api 3 other/ --state-key resume/state", 1, "not the state of this copy")

	// While no copy runs, one lease ends at the destination only, and one comes and goes at the source.
	p.destination.revoke(kept)
	p.source.put("resume/brief", "1", ended)
	p.source.revoke(ended)
	p.source.put("resume/new", "1", 0)
	p.run(line, 0, "Resumed")
	p.run("mirror --api 3 resume/ --verify --state-key resume/state -o json", 0, `"differences":[],"keys":2,"revision":`)
	if p.destination.granted(kept) != hour {
		p.t.Error("the lease is not back")
	}

	p.destination.put("resume/switched", "1", 0)
	out, stop := p.start(line)
	out.await(p.t, "Not safe to switch")
	if code := stop(); code != cli.ExitInterrupted || p.destination.key("resume/switched") == nil {
		p.t.Errorf("exit code %d, destination %v", code, p.destination.keys("resume/"))
	}
}

func testV3TakenLease(p v3pair) {
	const id = 42
	p.source.put("taken/a", "1", p.source.grant(id, hour))
	p.destination.put("stranger", "1", p.destination.grant(id, hour))
	p.run("mirror --api 3 taken/ --overwrite", 1, "lease 000000000000002a: its id is taken")
	p.run("mirror --api 3 taken/ --to-prefix bare/ --no-leases", 0, "1 key, 1 write.")
	p.source.put("taken-not/a", "1", 0)
	p.run("mirror --api 3 taken-not/", 0, "Warning: not copied: lease 000000000000002a")
	if p.destination.key("stranger") == nil || p.destination.key("taken/a") != nil || p.destination.key("bare/a").GetLease() != 0 {
		p.t.Errorf("the destination has %v", p.destination.keys(""))
	}

	// The copies of two prefixes share a lease, and the source may grant an id again.
	p.destination.revoke(id)
	p.source.put("sibling/a", "1", id)
	p.run("mirror --api 3 taken/", 0, "Copied")
	p.run("mirror --api 3 sibling/", 0, "Copied")
	p.destination.txn(clientv3.OpDelete("sibling/a"))
	p.source.revoke(id)
	p.source.put("taken/a", "1", p.source.grant(id, 2*hour))
	p.run("migrate --api 3 taken/", 0, "Safe to switch")
	if p.expectEqual("taken/", "taken/"); p.destination.granted(id) != 2*hour {
		p.t.Error("the lease has its old TTL")
	}
}

// testV3Compaction compacts the source while its first page is on the way.
func testV3Compaction(p v3pair) {
	p.source.fill("compacted/", 40, "first-page")
	p.destination.put("compacted/old", "1", 0)
	p.from.url = relay(p.t, p.from.url, "first-page", func() {
		p.source.check(p.source.Compact(p.t.Context(), p.source.txn(clientv3.OpDelete("compacted/0"))))
	})
	p.run("mirror --api 3 compacted/ --overwrite", 0, "Comparing both sides again")
	p.expectEqual("compacted/", "compacted/")
}

// testV3LateWrite changes the source after the copy, while the comparison is under way.
func testV3LateWrite(p v3pair) {
	p.source.put("late-write", strings.Repeat("copied-and-compared", 3), 0) // one may be cut by the end of a packet
	p.to.url = relay(p.t, p.to.url, "copied-and-compared", func() { p.source.put("late-write", "2", 0) })
	p.run("migrate --api 3 --to-prefix all/ --overwrite --no-leases", 1, "the keys changed during the copy")
}

func testV3HistoryGone(p v3pair) {
	state := filepath.Join(p.t.TempDir(), "state")
	line := "migrate --api 3 gone/ --no-leases --follow --until-quiet 1ms --state-file " + state
	p.source.fill("gone/", 2, "1")
	p.run(line, 0, "Copied")
	if saved, err := os.ReadFile(state); err != nil || !strings.HasPrefix(string(saved), `{"format":3,`) {
		p.t.Errorf("the state is %s, %v", saved, err)
	}
	p.source.check(p.source.Compact(p.t.Context(), p.source.txn(clientv3.OpDelete("gone/0"))))
	p.run(line, 1, "--overwrite allows the copy")
	p.run(line+" --overwrite", 0, "Comparing both sides again")
	p.expectEqual("gone/", "gone/")
}

// testV3LeaseLife waits until a key at the destination has outlived a witness: a younger lease with a longer TTL, which
// nobody renews. If a stall ends the key's lease, it starts again.
func testV3LeaseLife(p v3pair) {
	p.source.put("life/first", "1", 0)
	out, _ := p.start("mirror --api 3 --follow life/")
	out.await(p.t, "Copied")
	bare := p.source.grant(0, hour)
	binaries.Eventually(p.t, "a lease without keys is copied", func() bool { return p.destination.granted(bare) == hour })
	p.source.revoke(bare)

	var lease, witness clientv3.LeaseID
	var created int64
	ttl := int64(1)
	binaries.Eventually(p.t, "the lease is renewed", func() bool {
		if _, err := p.source.KeepAliveOnce(p.t.Context(), lease); err != nil {
			ttl++
			lease = p.source.grant(0, ttl)
			_, _ = p.source.Put(p.t.Context(), "life/renewed", "1", clientv3.WithLease(lease))
		}
		expired := p.destination.granted(witness) == 0 // read before the key, which must outlive it
		switch kv := p.destination.key("life/renewed"); {
		case kv.GetLease() != int64(lease):
			created = 0
		case kv.CreateRevision != created:
			created, witness = kv.CreateRevision, p.destination.grant(0, ttl+1)
		default:
			return expired
		}
		return false
	})
	binaries.Eventually(p.t, "the revoked lease ends", func() bool { return p.destination.granted(bare) == 0 })
	_, _ = p.source.Revoke(p.t.Context(), lease)
}

func testV3Outage(p v3pair, members ...*binaries.Member) {
	p.source.put("outage/first", "1", p.source.grant(0, hour))
	out, stop := p.start("mirror --api 3 --follow outage/")
	out.await(p.t, "Copied")
	members[1].Kill()
	p.source.put("outage/second", "1", 0)
	out.await(p.t, "Trying again: destination")
	for _, m := range members {
		m.Restart()
	}
	for _, m := range members {
		m.AwaitHealthy()
	}
	binaries.Eventually(p.t, "the source takes a write", func() bool {
		_, err := p.source.Delete(p.t.Context(), "outage/first")
		return err == nil
	})
	if p.awaitKeys("outage/"); stop() != 0 {
		p.t.Error("the command has failed")
	}
}

func testMakeMirror(p v3pair) {
	p.source.put("make/old", "1", 0)
	revision := p.source.put("make/leased", "1", p.source.grant(0, hour))
	p.destination.txn(clientv3.OpPut("made/old", "0"), clientv3.OpPut("made/own", "1"))
	for flags, want := range map[string][]string{
		"--dest-prefix made/":                              {"made/leased", "made/old", "made/own"},
		fmt.Sprint("--dest-prefix late/ --rev ", revision): {"late/leased"},
	} {
		ctx, cancel := context.WithCancel(p.t.Context())
		out := newOutput(p.t)
		var command sync.WaitGroup
		command.Go(func() {
			execute(ctx, out, "make-mirror --prefix make/ --endpoints "+p.from.url+" "+flags+" "+p.to.url)
		})
		p.t.Cleanup(func() { cancel(); command.Wait() })
		binaries.Eventually(p.t, "make-mirror "+flags+" has copied", func() bool {
			var got []string
			for _, kv := range p.destination.list(want[0][:len("made/")], clientv3.WithPrefix()) {
				if string(kv.Value) == "1" && kv.Lease == 0 {
					got = append(got, string(kv.Key))
				}
			}
			return cmp.Equal(want, got)
		})
	}
}
