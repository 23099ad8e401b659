package coordapi_test

import (
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

func (p usesPort) expectJobs(queue string, ready, claimed, delayed, failed int) {
	p.t.Helper()
	p.expect("GET /v2/queues/"+queue, 200, fmt.Sprintf(`"ready":%d,"claimed":%d,"delayed":%d,"failed":%d}`, ready, claimed, delayed, failed))
}

func testQueue(u *usesCluster) {
	const claim = "POST /v2/queues/q/claims"
	u.m0.expect(claim, 204)
	var ids []string
	for i, value := range []string{"a", "b", "c"} {
		ids = append(ids, u.member(i).expect("POST /v2/queues/q/jobs "+value, 201).ID)
	}
	u.m0.expect("POST /v2/queues/q/jobs?delay=1h later", 201)
	a, b := u.m1.expect(claim, 201, `"value":"a"`, `"try":1`, `"ttl":15`), u.m2.expect(claim+"?ttl=60", 201, `"value":"b"`)
	expectSame(u.T, "jobs and URL", []string{a.Job, b.Job, a.url}, []string{ids[0], ids[1], "/v2/queues/q/claims/" + a.ID})
	u.m0.expectJobs("q", 1, 2, 1, 0)
	expectSame(u.T, "the token", u.m0.expect("PUT "+b.url, 200, `"ttl":60`).Token, b.Token)
	u.m0.with(apitest.AsJSON).expect(batchOf(1, string(a.Check)), 200)
	u.m2.expect("GET "+a.url, 200, `"try":1`)

	u.m0.expect("DELETE "+a.url+"?retry=0", 200, `"state":"ready"`)
	settle()
	again := u.m1.expect(claim, 201, `"value":"a"`, `"try":2`)
	u.m0.with(apitest.AsJSON).expect(batchOf(1, string(a.Check)), 412)
	u.m0.expect("DELETE "+b.url, 200, `"state":"done"`)
	u.expectNoChange(func() {
		for _, url := range []string{a.url, b.url, "/v2/queues/q/claims/" + ids[2] + ".nobody"} {
			u.m2.expect("GET "+url, 404)
			u.m2.expect("PUT "+url, 404)
			u.m2.expect("DELETE "+url, 404)
			u.m2.expect("DELETE "+url+"?retry=0", 404)
			u.m2.expect("DELETE "+url+"?retry=1h", 404)
		}
	})
	u.m2.expect("DELETE "+again.url+"?retry=1h", 200, `"state":"delayed"`)
	u.m2.expect("DELETE "+u.m2.expect(claim, 201, `"value":"c"`).url, 200)
	u.m1.expect(claim, 204)
	u.m1.expectJobs("q", 0, 0, 2, 0)

	// Jobs that were written as keys have any name.
	for _, id := range []string{"x", ".x", "..x"} {
		u.m0.expect("PUT /v2/keys/queues/q/jobs/"+id, 201)
		u.m0.expect("DELETE "+u.m0.expect(claim, 201).url+"?retry=0", 200)
		u.m0.expect("DELETE "+u.m0.expect(claim, 201, `"job":"`+id+`"`).url, 200)
	}
}

func testUnusedClaims(u *usesCluster) {
	const claim = "POST /v2/queues/u/claims?maxTries=2"
	u.m0.expect("POST /v2/queues/u/jobs a", 201)
	for _, try := range []string{`"try":1`, `"try":2`} {
		unused := u.m0.expect(claim, 201, try)
		u.m1.expect("DELETE "+unused.url+"?unused=true&retry=0", 400)
		u.m1.expect("DELETE "+unused.url+"?unused=true&fail=x", 400)
		for range 2 {
			u.m1.keyed(unused.ID).expect("DELETE "+unused.url+"?unused=true", 200, `"state":"ready"`)
		}
		used := u.m2.expect(claim, 201, try)
		u.m1.expect("DELETE "+unused.url+"?unused=true", 404)
		u.m2.expect("DELETE "+used.url+"?retry=0", 200)
	}
	u.m0.expectJobs("u", 0, 0, 0, 1)

	job := u.m0.expect("POST /v2/queues/u/jobs b", 201)
	uncounted := u.m0.expect(claim, 201)
	u.m0.expect("DELETE /v2/keys/queues/u/tries/"+job.ID, 200)
	u.m0.expect("DELETE "+uncounted.url+"?unused=true", 200)
	u.m0.expectJobs("u", 1, 0, 0, 1)
}

func testRecalledClaims(u *usesCluster) {
	const claim = "POST /v2/queues/r/claims?maxTries=1"
	u.m0.expect("POST /v2/queues/r/jobs a", 201)
	u.m0.expect(claim+"&recall=true", 400, "Idempotency-Key")

	// The recall overtakes its request.
	for range 2 {
		u.m0.keyed("late").expect(claim+"&recall=true", 204)
	}
	u.m1.keyed("late").expect(claim, 410)
	u.m0.expectJobs("r", 1, 0, 0, 0)

	granted := u.m1.keyed("early").expect(claim, 201)
	recalled := u.m2.keyed("early").expect(claim+"&recall=true", 201)
	expectSame(u.T, "the claim", recalled.ID, granted.ID)
	u.m2.expect("DELETE "+recalled.url+"?unused=true", 200)
	u.m2.keyed("early").expect(claim+"&recall=true", 204)
	u.m0.expect(claim, 201, `"try":1`)
}

func testFailedJobs(u *usesCluster) {
	const claim = "POST /v2/queues/f/claims?maxTries=2"
	a, b := u.m0.expect("POST /v2/queues/f/jobs a", 201), u.m0.expect("POST /v2/queues/f/jobs b", 201)
	u.m0.expect("DELETE "+u.m0.expect(claim, 201, `"try":1`).url+"?retry=0", 200, `"ready"`)
	u.m1.expect("DELETE "+u.m0.expect(claim, 201, `"try":2`).url+"?retry=1h", 200, `"failed"`)
	for range 2 { // its workers die
		u.m1.expect("DELETE /v2/keys"+u.m1.expect(claim, 201, `"value":"b"`).Key, 200)
	}
	u.m1.expect(claim, 204)
	u.m2.expectJobs("f", 0, 0, 0, 2)
	page := u.m2.expect("GET /v2/queues/f/failed?limit=1", 200)
	rest := u.m2.expect("GET /v2/queues/f/failed?limit=1&after="+page.After, 200)
	expectSame(u.T, "the pages", []any{page.Jobs, rest.Jobs, rest.After}, []string{"a", "b", ""})

	u.m2.expect("POST /v2/queues/f/failed/"+a.ID+"/retry", 200, `"ready"`)
	u.m2.expect("DELETE /v2/queues/f/failed/"+b.ID, 200, `"dropped"`)
	for _, id := range []string{a.ID, b.ID} {
		u.m0.expect("POST /v2/queues/f/failed/"+id+"/retry", 404)
		u.m0.expect("DELETE /v2/queues/f/failed/"+id, 404)
	}
	u.m0.expect("DELETE "+u.m0.expect(claim, 201, `"value":"a"`, `"try":1`).url, 200)
	u.m0.expect("GET /v2/queues/f/failed", 200, `{"jobs":[]}`)
	u.m0.expect("GET /v2/keys/queues/f/tries?quorum=true", 200, `"dir":true,"modifiedIndex"`)
}

// The first waiter of a member watches for the others, and hands that on however it leaves.
func testWaitingWorkers(u *usesCluster) {
	const claim = "POST /v2/queues/w/claims?wait=true"
	gone, late := u.m0.begin(claim), u.m0.begin(claim+"&timeout=600ms")
	a, hasty, b := u.m0.begin(claim), u.m0.begin(claim+"&timeout=200ms"), u.m0.begin(claim)
	gone.HangUp()
	hasty.expect(204)
	late.expect(204)
	u.m1.expect("POST /v2/queues/w/jobs j", 201)
	first := a.expect(201, `"try":1`)
	expectWaiting(b)
	u.m1.expect("DELETE "+first.url+"?retry=0", 200)
	u.m1.expect("DELETE "+b.expect(201, `"try":2`).url, 200)
}

func testDelays(u *usesCluster) {
	const claim = "POST /v2/queues/d/claims?maxTries=2"
	began := time.Now()
	expectAt := func(seconds int) {
		u.Helper()
		expectSame(u.T, "the seconds until the claim", int(time.Since(began).Seconds()), seconds)
	}
	waiter := u.m1.begin(claim + "&wait=true")
	slow := u.m0.expect("POST /v2/queues/d/jobs?delay=3 slow", 201)
	u.m2.expect("POST /v2/queues/d/jobs?delay=1s quick", 201)
	u.m0.expect(claim, 204)
	quick := waiter.expect(201, `"value":"quick"`)
	expectAt(1)
	u.m0.expect("DELETE "+quick.url+"?retry=1s", 200, `"delayed"`)
	u.m0.expectJobs("d", 0, 0, 2, 0)
	quick = u.m2.expect(claim+"&wait=true", 201, `"job":"`+quick.Job+`"`, `"try":2`)
	expectAt(2)
	u.m0.expect("DELETE "+quick.url+"?retry=1s", 200, `"failed"`)

	// A job that is due counts as ready before a worker has looked, and ranks by the time at which it was added.
	u.m0.expect("POST /v2/queues/d/jobs younger", 201)
	time.Sleep(time.Second)
	u.m0.expectJobs("d", 2, 0, 0, 1)
	u.m0.expect(claim+"&ttl=1h", 201, `"job":"`+slow.ID+`"`, `"try":1`)
}

func testManyWorkers(u *usesCluster) {
	var workers []*pendingUse
	for i := range crowd {
		workers = append(workers, u.member(i).send("POST /v2/queues/many/claims?ttl=1h&wait=true"))
	}
	for range 3 {
		if calls := u.callsOf(func() { u.m0.expect("POST /v2/queues/many/jobs", 201) }); calls > 70 {
			u.Errorf("a job has caused %d calls", calls)
		}
	}
	expectSame(u.T, "the workers that wait", len(slices.DeleteFunc(slices.Clone(workers), (*pendingUse).answered)), crowd-3)
	u.m0.with(apitest.AsJSON).expect(batchOf(crowd-3, `{"op":"createInOrder","key":"/queues/many/jobs"}`), 200)
	jobs := map[string]bool{}
	for _, w := range workers {
		jobs[w.expect(201, `"try":1`).Job] = true
	}
	expectSame(u.T, "the different jobs", len(jobs), crowd)
}
