package mirror_test

import (
	"path/filepath"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

// A verdict is about all that a cluster has, so it needs servers of its own.
func TestVerdict(t *testing.T) {
	t.Parallel()
	p := connectV3(t, binaries.Start(t), binaries.Start(t))
	testVerdictOnKeys(p)

	out, stop := p.start("migrate --follow")
	out.await(t, "Safe to switch")
	p.source.put("late", "1", 0)
	out.await(t, "The source has changed in its other API")
	if code := stop(); code != cli.ExitInterrupted {
		t.Errorf("exit code %d after a write to the other API", code)
	}
	out, stop = p.start("migrate --follow")
	out.await(t, "Lost: ")
	if code := stop(); code != cli.ExitInterrupted || !strings.Contains(out.String(), "--accept other-api") {
		t.Errorf("exit code %d after a loss, which another run alone does not mend:\n%s", code, out)
	}
	p.source.txn(clientv3.OpDelete("late"))

	// The destination's changes make no event at the source.
	out, stop = p.start("migrate --follow")
	out.await(t, "Safe to switch")
	p.to.set("/b", "other", nil)
	if code := stop(); code != cli.ExitInterrupted || !strings.Contains(out.String(), `such as "/b" (value)`) {
		t.Errorf("exit code %d after a write to the destination:\n%s", code, out)
	}
	p.to.set("/b", "1", nil)

	testVerdictOnNamesAndAlarms(p)
	testVerdictOnOtherAPI(p)

	held := connect(t, binaries.Start(t, "--max-cluster-version", "1"))
	pair{t, p.from, held}.run("migrate", 0, "Lost: The destination lacks 2 v3 keys")
	pair{t, held, p.to}.run("migrate", 0, "Safe to switch")

	testVerdictOnUsers(p)
}

// testVerdictOnKeys begins with empty clusters, and leaves them equal.
func testVerdictOnKeys(p v3pair) {
	p.from.set("/app/a", "1", nil)
	p.source.put("one", "1", 0)
	p.source.put("two", "2", p.source.grant(0, hour))
	p.run("migrate", 0, `Lost: The destination lacks 2 v3 keys, such as "one". To copy: witanctl migrate --from `+p.from.url+" --to "+p.to.url+" --api 3\n")
	p.run("migrate -o json", 0, `"losses":[{"kind":"other-api","api":3,"count":2,`)
	p.run("migrate --follow --until-quiet 1ms", 1, "--accept other-api allows that")
	p.run("migrate --api 2 --follow --until-quiet 1ms", 0, "Lost: The destination lacks 2 v3 keys")
	out, stop := p.start("migrate --api 2 --follow")
	out.await(p.t, "Lost: The destination lacks 2 v3 keys")
	if code := stop(); code != 0 {
		p.t.Errorf("exit code %d although the named API is complete:\n%s", code, out)
	}
	busy := p.pair // a writer of the API that stays behind goes on during the comparison
	busy.from.url = relay(p.t, p.from.url, `"enabled"`, func() { p.source.put("one", "1", 0) })
	busy.run("migrate --accept other-api", 0, "Note: The destination lacks 1 lease of v3")
	p.run("migrate --accept all", 1, `"all" is none of other-api, auth`)
	p.run("migrate /app", 0, "Note: PREFIX leaves out 2 v3 keys.")

	p.run("migrate --api 3 --no-leases", 0, "Note: --no-leases leaves out 1 lease")
	p.run("migrate", 0, `Note: The destination has no lease on 1 v3 key, such as "two".`)
	p.run("migrate --api 3 --overwrite", 0, "Safe to switch")
	p.destination.put("stranger", "1", 0)
	p.run("migrate", 0, `Note: Only the destination has 1 v3 key, such as "stranger".`)
	p.destination.txn(clientv3.OpDelete("stranger"))

	p.from.set("/app/a", "2", nil)
	p.from.set("/b", "1", nil)
	p.run("migrate --api 3", 0, `Lost: The destination lacks 1 v2 node, such as "/b".`)
	p.run("migrate --api 3", 0, `Lost: The sides differ in 1 v2 node, such as "/app/a".`)
	p.run("migrate --api 3 --follow --until-quiet 1ms", 0, "Not safe to switch")
	p.run("migrate --api 3 o", 0, "Note: PREFIX leaves out 2 v2 keys.\nNote: PREFIX leaves out 1 v3 key.")
	for range 10 {
		p.from.set("/b", "1", nil)
	}
	p.run("migrate --overwrite", 0, "no history, and the index goes back from ")
}

// testVerdictOnNamesAndAlarms begins with equal clusters, and leaves them so.
func testVerdictOnNamesAndAlarms(p v3pair) {
	ctx := p.t.Context()
	p.from.set("/m\xfcller", "1", nil)
	p.run("migrate", 0, "Lost: The names of 1 v2 node")
	p.run("migrate --api 3", 0, "Lost: The names of 1 v2 node")
	p.source.check(p.from.Delete(ctx, "/m\xfcller", nil))

	alarm := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: 1, Alarm: pb.AlarmType_NOSPACE}
	p.source.check(pb.NewMaintenanceClient(p.destination.ActiveConnection()).Alarm(ctx, alarm))
	p.run("migrate --overwrite", 0, "Note: The destination has the alarm NOSPACE")
	p.source.check(p.destination.AlarmDisarm(ctx, &clientv3.AlarmMember{}))
}

// testVerdictOnOtherAPI begins with equal clusters, and leaves them so.
func testVerdictOnOtherAPI(p v3pair) {
	const job = "/00000000009000000000"
	p.from.set(job, "1", nil)
	p.to.set(job, "1", nil)
	line := "migrate --api 3 --state-file " + filepath.Join(p.t.TempDir(), "state")
	p.run(line, 0, "Lost: New in-order keys will sort before")
	p.from.remove(job)
	p.to.remove(job)

	// The clients of v3 may have switched, although those of v2 could not.
	p.destination.put("order", "17", 0)
	p.run(line, 1, `would revert their writes, such as "order"`)
	p.run(line+" --overwrite", 0, "Safe to switch")
}

// testVerdictOnUsers begins with equal clusters, and enables auth in both.
func testVerdictOnUsers(p v3pair) {
	ctx := p.t.Context()
	p.source.check(nil, p.from.AddRole(ctx, "old"))
	p.source.check(nil, p.from.GrantAccess(ctx, "old", client.Access{Read: []string{"/app/*"}}))
	p.run("migrate --api 3", 0, `Lost: In v2 the destination lacks 1 role, such as "old".`)
	p.run("migrate --api 2 --follow --until-quiet 1ms", 1, "--accept auth allows that")
	p.source.check(nil, p.to.AddRole(ctx, "old"))
	p.run("migrate --api 3", 0, `lacks 1 grant, such as "read /app/* for role old".`)
	p.source.check(nil, p.from.RemoveRole(ctx, "old"))

	enable := func(s v3server) {
		s.check(s.UserAdd(ctx, "root", "secret"))
		s.check(s.RoleAdd(ctx, "root"))
		s.check(s.UserGrantRole(ctx, "root", "root"))
		s.check(s.AuthEnable(ctx))
	}
	enable(p.source)
	p.run("migrate --api 3 --from-username root:secret", 0, "Lost: Auth of v3 is enabled at the source and not at the destination; enable it there.\n"+
		`Lost: In v3 the destination lacks 1 user, such as "root".`)
	enable(p.destination)
	out := newOutput(p.t)
	code := p.execute(ctx, out, "migrate --from-username root:secret --username root:secret")
	if text := out.String(); code != 0 || !strings.Contains(text, "passwords of v3 cannot be compared") || strings.Contains(text, "secret") {
		p.t.Errorf("exit code %d:\n%s", code, text)
	}
}
