package coordapi_test

import (
	"fmt"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

func testLock(u *usesCluster) {
	u.m0.expect("GET /v2/locks/a", 200, `"holders":[],"waiters":[]`)
	held := u.m0.expect("POST /v2/locks/a first", 201, `"ttl":15`, `"value":"first"`)
	expectSame(u.T, "URL and key", held.url+" "+held.Key, "/v2/locks/a/"+held.ID+" /locks/a/"+held.ID)
	expectSame(u.T, "the holders", u.m1.expect("POST /v2/locks/a", 409).Holders, "first")
	expectSame(u.T, "the token", u.m1.expect("PUT "+held.url+"?ttl=1m", 200, `"ttl":60`, `"value":"first"`).Token, held.Token)
	u.m2.expect("GET "+held.url, 200, `"ttl":60`, `"value":"first"`)
	fenced := batchOf(1, string(held.Check)+`,{"op":"set","key":"/locks/fenced"}`)
	u.m2.with(apitest.AsJSON).expect(fenced, 200)

	var waiters []*pendingUse
	for i := range 4 {
		waiters = append(waiters, u.member(i).begin(fmt.Sprint("POST /v2/locks/a?wait=true w", i)))
	}
	expectSame(u.T, "the waiters", u.m2.expect("GET /v2/locks/a?limit=3", 200, `"holderCount":1,"waiterCount":4`).Waiters, "w0 w1 w2")
	for i, w := range waiters {
		u.member(i).expect("DELETE "+held.url, 200)
		next := w.expect(201)
		expectSame(u.T, "the token rises", next.Token > held.Token, true)
		expectWaiting(waiters[i+1:]...)
		held = next
	}
	u.m0.expect("DELETE "+held.url, 200)
	u.m2.with(apitest.AsJSON).expect(fenced, 404)
	u.m0.expect("PUT /v2/keys/locks/a/plain value=v", 201)
	u.expectNoChange(func() {
		for _, url := range []string{held.url, "/v2/locks/a/unknown", "/v2/locks/a/plain", "/v2/locks/never/" + held.ID, "/v2/elections/a/" + held.ID} {
			u.m1.expect("GET "+url, 404, "nothing is held")
			u.m1.expect("PUT "+url, 404, "nothing is held")
			u.m1.expect("DELETE "+url, 404, "nothing is held")
		}
	})
}

func testSemaphore(u *usesCluster) {
	const take = "POST /v2/locks/sem?limit=2"
	a, b := u.m0.expect(take+" a", 201, `"limit":2`), u.m1.expect(take+" b", 201)
	expectSame(u.T, "the holders", u.m2.expect(take, 409).Holders, "a b")
	c, d := u.m2.begin(take+"&wait=true c"), u.m0.begin(take+"&wait=true d")
	alone := u.m1.begin("POST /v2/locks/sem?wait=true")
	u.m0.expect("DELETE "+a.url, 200) // not the one before c
	third := c.expect(201)
	expectWaiting(d, alone)
	u.m0.expect("DELETE "+b.url, 200)
	u.m0.expect("DELETE "+d.expect(201).url, 200)
	expectWaiting(alone)
	u.m0.expect("DELETE "+third.url, 200)
	last := alone.expect(201)
	u.m0.expect(take, 409)
	u.m0.expect("DELETE "+last.url, 200)
}

func testLeavingWaiters(u *usesCluster) {
	held := u.m0.expect("POST /v2/locks/leave?ttl=1h holder", 201)
	gone := u.m1.begin("POST /v2/locks/leave?ttl=1h&wait=true gone")
	late := u.m2.begin("POST /v2/locks/leave?ttl=1h&wait=true&timeout=500ms late")
	patient := u.m1.begin("POST /v2/locks/leave?ttl=1h&wait=true patient")
	gone.HangUp()
	expectSame(u.T, "the holders", late.expect(409).Holders, "holder")
	expectSame(u.T, "the waiters", u.m0.expect("GET /v2/locks/leave", 200).Waiters, "patient")
	u.m0.expect("DELETE "+held.url, 200)
	u.m0.expect("DELETE "+patient.expect(201).url, 200)
}

func testElection(u *usesCluster) {
	u.m0.expect("GET /v2/elections/e", 200, `"leader":null`)
	events, poll := u.m2.stream("/v2/elections/e"), u.m1.begin("GET /v2/elections/e?wait=true")
	defer events.HangUp()
	events.expect(`"leader":null`)
	a := u.m0.expect("POST /v2/elections/e a", 201)
	expectSame(u.T, "the polled token", poll.expect(200, `"value":"a"`).Leader.Token, a.Token)
	events.expect(`"value":"a"`)
	expectSame(u.T, "the leader", u.m1.expect("POST /v2/elections/e b", 409).Leader.Value, "a")

	poll = u.m0.begin(fmt.Sprint("GET /v2/elections/e?wait=true&token=", a.Token))
	campaign := u.m1.begin("POST /v2/elections/e?wait=true b")
	u.m2.expect("PUT "+a.url, 200)
	u.m2.expect("GET /v2/elections/e?wait=true&timeout=10ms", 200, `"value":"a"`, `"candidates":2`)
	expectWaiting(poll, campaign)
	u.m2.expect("DELETE "+a.url, 200)
	b := campaign.expect(201)
	poll.expect(200, `"value":"b"`)
	u.m2.expect(fmt.Sprint("GET /v2/elections/e?wait=true&token=", a.Token), 200, `"value":"b"`) // changed between two polls
	u.m2.expect("PUT "+a.url, 404)
	u.m2.expect("DELETE "+b.url, 200)
	events.expect(`"value":"b"`, `"leader":null`)
}

func testBarrier(u *usesCluster) {
	const arrive = "POST /v2/barriers/b?count=3&name="
	for range 2 { // it closes again
		a, twin, b := u.m0.begin(arrive+"a"), u.m2.begin(arrive+"a"), u.m1.begin(arrive+"b")
		u.m2.expect(arrive+"c", 200, `"passed":true`)
		for _, w := range []*pendingUse{a, twin, b} {
			w.expect(200)
		}
	}
	late, gone := u.m0.begin(arrive+"a&timeout=500ms&expect=a&expect=b&expect=c"), u.m1.begin(arrive+"b")
	gone.HangUp()
	late.expect(409, `"present":["a"]`, `"left":["b"]`, `"missing":["c"]`)
	u.m2.expect(arrive+"c&timeout=0", 409, `"present":["c"]`)
}

// What is not renewed is lost for good, while a waiter outlasts its TTL.
func testExpiry(u *usesCluster) {
	lock, leader := u.m0.expect("POST /v2/locks/expiry?ttl=4", 201), u.m0.expect("POST /v2/elections/expiry?ttl=1", 201)
	job := u.m0.expect("POST /v2/queues/expiry/jobs j", 201)
	claim := u.m0.expect("POST /v2/queues/expiry/claims?ttl=1", 201)
	first, second := u.m1.begin("POST /v2/locks/expiry?ttl=2&wait=true"), u.m2.begin("POST /v2/locks/expiry?ttl=1h&wait=true")
	again := u.m1.expect("POST /v2/queues/expiry/claims?wait=true", 201, `"try":2`)
	expectSame(u.T, "job and token", []any{again.Job, again.Token > claim.Token}, []any{job.ID, true})
	next := first.expect(201)
	u.m0.expect("GET /v2/keys"+next.Key+"?quorum=true", 200, `"ttl":2`)
	for _, lost := range []usesAnswer{lock, leader, claim} {
		u.m2.expect("PUT "+lost.url, 404)
		u.m2.expect("DELETE "+lost.url, 404)
	}
	u.m2.expect("DELETE "+claim.url+"?retry=1h", 404)
	u.m2.expect("DELETE "+again.url, 200)
	u.m2.expect("DELETE "+next.url, 200)
	u.m2.expect("DELETE "+second.expect(201).url, 200)
}

// Waiters without a key of their own look for a quorum every ten seconds, and are otherwise idle.
func testLongWaits(u *usesCluster) {
	leader := u.m0.expect("POST /v2/elections/long?ttl=1h a", 201)
	events := u.m0.stream("/v2/elections/long")
	defer events.HangUp()
	poll, worker := u.m1.begin("GET /v2/elections/long?wait=true"), u.m1.begin("POST /v2/queues/long/claims?wait=true")
	reader := u.m2.begin("GET /v2/topics/long/messages?wait=true")
	if calls := u.callsOf(func() { time.Sleep(11 * time.Second) }); calls > 30 {
		u.Errorf("four idle waiters have made %d calls", calls)
	}
	expectWaiting(poll, worker, reader)
	u.m0.expect("DELETE "+leader.url, 200)
	poll.expect(200, `"leader":null`)
	events.expect(`"value":"a"`, `"leader":null`)
	u.m0.expect("POST /v2/queues/long/jobs", 201)
	u.m0.expect("DELETE "+worker.expect(201).url, 200)
	u.m0.expect("POST /v2/topics/long/messages m", 201)
	reader.expect(200, `"value":"m"`)
}

// crowd is the number of waiters at which waking them all would show.
const crowd = 150

func testLongLine(u *usesCluster) {
	held := u.m0.expect("POST /v2/locks/line?ttl=1h", 201)
	var line []*pendingUse
	for i := range crowd {
		line = append(line, u.member(i).send("POST /v2/locks/line?ttl=1h&wait=true"))
		time.Sleep(5 * time.Millisecond)
	}
	u.m0.await("/v2/locks/line?limit=1", fmt.Sprintf(`"waiterCount":%d,`, crowd))
	for i := range 6 {
		if i == 3 { // the members must list the line again
			u.clearHistory("/locks")
		}
		line[1].HangUp()
		calls := u.callsOf(func() {
			u.m0.expect("DELETE "+held.url, 200)
			held = line[0].expect(201)
		})
		if line = line[2:]; calls > 10 {
			u.Errorf("a release has caused %d calls", calls)
		}
		expectWaiting(line...)
	}
	for _, w := range line[:len(line)-1] {
		w.HangUp()
	}
	u.m0.await("/v2/locks/line", `"waiterCount":1,`)
	expectWaiting(line[len(line)-1])
	u.m0.expect("DELETE "+held.url, 200)
	u.m0.expect("DELETE "+line[len(line)-1].expect(201).url, 200)
}

// clearHistory writes until the event history of dir has nothing from before.
func (u *usesCluster) clearHistory(dir string) {
	index := u.m0.expect("PUT /v2/keys"+dir+"/_filler?value=0", 201).header.Get("X-Etcd-Index")
	u.m0.with(apitest.AsJSON).expect(batchOf(usesHistory+1, `{"op":"set","key":"`+dir+`/_filler"}`), 200)
	u.m0.expect("DELETE /v2/keys"+dir+"/_filler", 200)
	for i := range 3 {
		u.member(i).await("/v2/keys"+dir+"/_filler?wait=true&waitIndex="+index, `"errorCode":401`)
	}
}
