package coordapi_test

import (
	"context"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/watch"
)

func testRepeatedPosts(u *usesCluster) {
	first, second, third := u.m0.keyed("k"), u.m1.keyed("k"), u.m2.keyed("k")
	answers := map[string]usesAnswer{}
	for _, tt := range []struct{ name, line, other string }{
		{"lock", "POST /v2/locks/once v", "POST /v2/locks/once?limit=2 v"},
		{"election", "POST /v2/elections/once v", "POST /v2/elections/once w"},
		{"job", "POST /v2/queues/once/jobs v", "POST /v2/queues/once/jobs?delay=1 v"},
		{"delayed job", "POST /v2/queues/once-later/jobs?delay=1h v", "POST /v2/queues/once-later/jobs?delay=1h w"},
		{"claim", "POST /v2/queues/once/claims?maxTries=1", "POST /v2/queues/once/claims"},
		{"message", "POST /v2/topics/once/messages v", "POST /v2/topics/once/messages w"},
	} {
		a, b := first.send(tt.line), second.send(tt.line) // at the same time
		all := []usesAnswer{a.expect(201), b.expect(201), third.expect(tt.line, 201)}
		for _, again := range all[1:] {
			expectSame(u.T, tt.name, []any{again.ID, again.Token, again.Value, again.url}, []any{all[0].ID, all[0].Token, all[0].Value, all[0].url})
		}
		third.expect(tt.other, 422, "Idempotency-Key")
		answers[tt.name] = all[0]
	}
	u.m0.expect("GET /v2/locks/once", 200, `"holderCount":1,"waiterCount":0`)
	u.m0.expectJobs("once", 0, 1, 0, 0)
	u.m0.expectJobs("once-later", 0, 0, 1, 0)
	u.m0.expectMessages("once/messages", "v", answers["message"].ID)
	expectSame(u.T, "the claimed job", answers["claim"].Job, answers["job"].ID)
	expectSame(u.T, "with another time to wait", second.expect("POST /v2/locks/once?wait=true&timeout=1 v", 201).ID, answers["lock"].ID)
	u.m1.keyed("other").expect("POST /v2/locks/once v", 409)

	u.m0.expect("DELETE "+answers["lock"].url, 200)
	u.m0.expect("DELETE "+answers["election"].url, 200)
	u.m0.expect("DELETE "+answers["claim"].url+"?retry=0", 200, "failed")
	retry := "POST /v2/queues/once/failed/" + answers["job"].ID + "/retry"
	first.expect(retry, 200)
	second.expect(retry, 200)
	u.expectNoChange(func() {
		for _, line := range []string{"POST /v2/locks/once v", "POST /v2/elections/once v", "POST /v2/queues/once/claims?maxTries=1"} {
			third.expect(line, 410, "use a new key")
		}
	})
	u.m0.expect("DELETE "+u.m0.expect("POST /v2/queues/once/claims?maxTries=1", 201).url+"?retry=0", 200, "failed")
	third.expect(retry, 200)
	third.expect("POST /v2/queues/once/jobs v", 201, answers["job"].ID)
	u.m0.expectJobs("once", 0, 0, 0, 1)
	u.m0.expect("DELETE "+u.m1.keyed("other").expect("POST /v2/locks/once v", 201).url, 200) // a 409 is not remembered
}

func testRepeatedWaits(u *usesCluster) {
	const take = "POST /v2/locks/twice?wait=true w"
	held := u.m0.expect("POST /v2/locks/twice", 201)
	a, b := u.m1.keyed("k").begin(take), u.m2.keyed("k").begin(take)
	u.m0.expect("GET /v2/locks/twice", 200, `"waiterCount":1`)
	u.m0.expect("DELETE "+held.url, 200)
	held = a.expect(201)
	expectSame(u.T, "the id of the copy", b.expect(201).ID, held.ID)
	u.m0.expect("DELETE "+held.url, 200)

	// The first copy's connection closes only after the repeat has come.
	held = u.m0.expect("POST /v2/locks/twice", 201)
	a = u.m1.keyed("moved").begin(take)
	other := u.m0.begin("POST /v2/locks/twice?wait=true other")
	b = u.m2.keyed("moved").begin(take)
	a.HangUp()
	settle()
	u.m0.expect("DELETE "+held.url, 200)
	u.m0.expect("DELETE "+b.expect(201).url, 200)
	u.m0.expect("DELETE "+other.expect(201).url, 200)

	const arrive = "POST /v2/barriers/twice?count=2"
	a, b = u.m0.keyed("moved").begin(arrive), u.m1.keyed("moved").begin(arrive)
	a.HangUp()
	settle()
	u.m2.expect(arrive+"&timeout=0", 200)
	b.expect(200)
	a, b = u.m0.keyed("k").begin(arrive), u.m1.keyed("k").begin(arrive) // and count as one
	u.m2.expect(arrive, 200)
	a.expect(200)
	b.expect(200)
	u.m2.keyed("k").expect(arrive+"&timeout=0", 200)
	u.m2.keyed("k").expect(arrive+"&name=other", 422)

	// A waiter that has left is not counted into a round that passed in its absence.
	u.m0.keyed("left").begin(arrive).HangUp()
	settle()
	a = u.m1.begin(arrive)
	u.m2.expect(arrive, 200)
	a.expect(200)
	u.m1.keyed("left").expect(arrive+"&timeout=0", 409)
}

// deafNode is a member whose watches never fire.
type deafNode struct{ *cluster.Node }

func (deafNode) Watch(ctx context.Context, _ watch.Request) (*watch.Watcher, cluster.Answer, error) {
	<-ctx.Done()
	return nil, cluster.Answer{}, ctx.Err()
}

// A copy of a request takes nothing away from what the client has got through another.
func testLateCopies(u *usesCluster) {
	u.m0.expect("POST /v2/queues/late/jobs", 201)
	for _, line := range []string{"POST /v2/locks/late?ttl=5", "POST /v2/queues/late/claims?ttl=5"} {
		held := u.m0.keyed("k").expect(line, 201)
		u.m0.expect("PUT "+held.url+"?ttl=1000", 200)
		u.m1.keyed("k").expect(line, 201)
		u.m0.expect("GET /v2/keys"+held.Key+"?quorum=true", 200, `"ttl":1000`)
		u.m0.expect("DELETE "+held.url, 200)
	}

	// The copy does not hear that it is admitted, and gives up after the grant.
	const take = "POST /v2/locks/deaf?ttl=1h&wait=true"
	held := u.m0.expect(take, 201)
	server := httpapi.NewServer(deafNode{u.Nodes[1]}, httpapi.Config{})
	deaf, heard := u.run(server, u.Host(1)).keyed("k").begin(take), u.m2.keyed("k").begin(take)
	u.m0.expect("DELETE "+held.url, 200)
	held = heard.expect(201)
	expectWaiting(deaf)
	deaf.HangUp()
	settle()
	u.m0.expect("DELETE "+held.url, 200)
}
