package coordapi_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

// TestJobs has the routes of a queue's owner, priorities and batches.
func TestJobs(t *testing.T) {
	t.Parallel()
	onUses(t, testListAndCancel, testShortJobIDs, testPurge, testRawClaim, testRepeatedEnds, testMaxDepth, testPriorities, testJobBatches,
		testLastTryIsAlone, testCommaInAlso, testRacingBatches, testLargeJobs, testBadJobRequests, testJobPermissions)
}

// jobsOf returns the body of a batch, after a space.
func jobsOf(values ...string) string {
	return ` {"jobs":[{"value":"` + strings.Join(values, `"},{"value":"`) + `"}]}`
}

func (l usesList) ids() (ids []string) {
	for _, a := range l {
		ids = append(ids, a.ID)
	}
	return ids
}

// idsOf returns the body of a batch, after a space.
func idsOf(claims usesList) string {
	list, _ := json.Marshal(claims.ids())
	return ` {"ids":` + string(list) + `}`
}

// fillQueue adds a job in each state, and returns them in the order of a listing, and the claim.
func (u *usesCluster) fillQueue(q string) (jobs usesList, claim usesAnswer) {
	failed := u.m0.expect("POST "+q+"/jobs failed", 201)
	u.m1.expect("DELETE "+u.m0.expect("POST "+q+"/claims", 201).url+"?fail=no+such+%3Cuser", 200, `"state":"failed"`)
	for _, rest := range []string{" claimed", " ready", "?delay=1h delayed"} {
		jobs = append(jobs, u.m0.expect("POST "+q+"/jobs"+rest, 201))
	}
	return append(jobs, failed), u.m0.expect("POST "+q+"/claims?ttl=1h", 201)
}

// expectNoKeys fails if a queue has anything but directories.
func (u *usesCluster) expectNoKeys(queue string) {
	u.Helper()
	for _, dir := range []string{"", "/failed/_reasons"} {
		r := u.m0.send("GET /v2/keys/queues/" + queue + dir + "?recursive=true&quorum=true")
		if <-r.done; r.err != nil || strings.Contains(string(r.body), `"value"`) {
			u.Fatalf("left: %s, %v", r.body, r.err)
		}
	}
}

func testListAndCancel(u *usesCluster) {
	const q, reason = "/v2/queues/list", `"reason":"no such \u003cuser"`
	u.m0.expect("GET "+q+"/jobs", 200, `{"jobs":[]}`)
	jobs, claim := u.fillQueue(q)
	time.Sleep(2 * time.Second)
	after := ""
	for i, want := range []string{`"claimed","tries":1,"age":2}`, `"ready","tries":0,"age":2}`, `"delayed","tries":0,"age":2,"due":"`, `"failed","tries":1,"age":2,` + reason} {
		u.m1.expect("GET "+jobs[i].url, 200, want)
		after = u.m2.expect("GET "+q+"/jobs?limit=1&after="+after, 200, jobs[i].ID, want).After
	}
	expectSame(u.T, "the end", after, "")
	u.m1.expect("GET "+q+"/failed", 200, reason)
	for at, was := range []string{"claimed", "ready", "delayed", "failed"} {
		job := jobs[at]
		for i := range 2 {
			u.member(i).keyed(job.ID).expect("DELETE "+job.url, 200, `"state":"dropped","was":"`+was)
		}
		u.m2.expect("DELETE "+job.url, 404, "no such job")
		u.m2.expect("GET "+job.url, 404)
	}
	u.m1.expect("PUT "+claim.url, 404)
	u.expectNoKeys("list")

	// A worker of an older release sets the job aside again, and leaves the reason as it was.
	jobs, _ = u.fillQueue(q)
	u.m0.expect("PUT /v2/keys/queues/list/failed/"+jobs[3].ID, 200)
	u.m0.expect("GET "+jobs[3].url, 200, `"age":0}`)
	u.m0.expect("POST "+q+"/failed/"+jobs[3].ID+"/retry", 200)
	u.m0.expect("GET /v2/keys/queues/list/failed/_reasons/"+jobs[3].ID, 404)
}

func testShortJobIDs(u *usesCluster) {
	for i, line := range []string{"GET %s/jobs/%s", "DELETE %s/jobs/%s", "POST %s/failed/%s/retry", "DELETE %s/failed/%s"} {
		q := fmt.Sprint("/v2/queues/short", i)
		jobs, _ := u.fillQueue(q)
		u.m0.expect(fmt.Sprintf(line, q, strings.TrimLeft(jobs[3].ID, "0")), 200)
	}
}

func testPurge(u *usesCluster) {
	const q = "/v2/queues/purge"
	u.m0.expect("DELETE "+q+"?all=true", 200)
	_, claim := u.fillQueue(q)
	u.m0.keyed("add").expect("POST "+q+"/jobs", 201)
	u.m1.keyed("purge").expect("DELETE "+q+"?all=true", 200)
	u.m0.keyed("add").expect("POST "+q+"/jobs", 201)
	u.m2.expect("PUT "+claim.url, 404)
	u.expectNoKeys("purge")
	u.m0.expect("POST "+q+"/jobs new", 201)
	u.m2.keyed("purge").expect("DELETE "+q+"?all=true", 200)
	u.m0.expect("POST "+q+"/claims", 201, `"value":"new"`)
}

func testLastTryIsAlone(u *usesCluster) {
	const q = "/v2/queues/alone"
	claim := func(options, want string) usesList {
		claims := u.m0.expect("POST "+q+"/batch/claims?ttl=1h&"+options, 201).Claims
		expectSame(u.T, "the batch", claims, want)
		return claims
	}
	u.m0.expect("POST "+q+"/jobs?delay=1 early", 201)
	u.m0.with(apitest.AsJSON).expect("POST "+q+"/batch/jobs"+jobsOf("bad", "good", "c", "d"), 201)
	for _, c := range claim("maxTries=2&count=2", "bad good") {
		u.m0.expect("DELETE "+q+"/claims/"+c.ID+"?retry=0", 200)
	}
	time.Sleep(2 * time.Second)
	for _, want := range []string{"early", "bad", "good"} {
		claim("maxTries=2", want)
	}
	claim("maxTries=1", "c d")
}

func testCommaInAlso(u *usesCluster) {
	const claim = "POST /v2/queues/eu/claims?also="
	u.m0.expect("POST /v2/queues/eu/jobs?delay=1h", 201)
	u.m1.expect(claim+"eu,slow", 204)
	u.m1.expect(claim+"sms,fax", 204)
	u.m0.expect("POST /v2/queues/fax/jobs", 201)
	u.m0.expect(claim+"sms,fax", 400, "once for each queue")
	u.m0.expect("POST /v2/queues/sms,fax/jobs", 201)
	u.m1.expect(claim+"sms,fax", 201, `"queue":"sms,fax"`)
	u.m1.expect(claim+"sms,fax", 204)
}

func testRawClaim(u *usesCluster) {
	const q, value = "/v2/queues/r%C3%A4w", "<html>M\xfcller\x00\n"
	u.m0.expect("POST "+q+"/claims?raw=true", 204)
	job := u.m0.expect("POST "+q+"/jobs "+value, 201)
	r := u.m1.send("POST " + q + "/claims?raw=true&ttl=1m")
	raw := r.expect(201)
	expectSame(u.T, "the body", string(r.body), value)
	claim := u.m2.expect("PUT "+raw.url, 200)
	for name, want := range map[string]any{"Claim": claim.ID, "Job": job.ID, "Queue": "r%C3%A4w", "Tries": 1, "Token": claim.Token, "TTL": 60} {
		expectSame(u.T, name, raw.header.Get("X-Witan-"+name), want)
	}
}

func testRepeatedEnds(u *usesCluster) {
	for i, end := range [][2]string{{"", "done"}, {"?retry=0", "ready"}, {"?retry=1h", "delayed"}, {"?fail=x", "failed"}} {
		u.m0.expect("POST /v2/queues/ends/jobs", 201)
		url := u.m0.expect("POST /v2/queues/ends/claims", 201).url
		twin := u.m1.keyed("k").send("DELETE " + url + end[0])
		u.m0.keyed("k").expect("DELETE "+url+end[0], 200, end[1])
		twin.expect(200, end[1])
		u.expectNoChange(func() {
			u.member(i).keyed("k").expect("DELETE "+url+end[0], 200, end[1])
			u.member(i).keyed("k").expect("DELETE "+url+"?retry=5", 422)
			u.member(i).keyed("other").expect("DELETE "+url+end[0], 404)
		})
	}
}

func testMaxDepth(u *usesCluster) {
	const q = "/v2/queues/depth"
	add := func(limit int) string { return fmt.Sprint("POST ", q, "/jobs?maxDepth=", limit) }
	_, claim := u.fillQueue(q) // the failed job does not count
	u.m1.expect(add(3), 409, "maxDepth=3")
	u.m1.expect("POST "+q+"/batch/jobs?maxDepth=4"+jobsOf("a", "b"), 409)
	id := u.m1.keyed("k").expect(add(4), 201).ID
	u.m2.keyed("k").expect(add(4), 201, id)
	u.m2.expect(add(4)+"&delay=1h", 409)
	u.m0.expect("DELETE "+claim.url, 200)
	u.m2.expect(add(4)+"&delay=1h", 201)
	u.m1.expect(add(4), 409)
	u.m0.expect("DELETE "+q+"?all=true", 200)

	var racing []*pendingUse
	for range 20 {
		racing = append(racing, u.m1.send(add(7)))
	}
	for _, r := range racing {
		<-r.done
	}
	u.m0.expectJobs("depth", 7, 0, 0, 0)
	shallow := u.callsOf(func() { u.m1.expect(add(8), 201) })
	for range 3 { // more than the history has
		u.m0.with(apitest.AsJSON).expect(batchOf(1000, `{"op":"createInOrder","key":"/queues/depth/jobs","value":""}`), 200)
	}
	u.m1.expect(add(3008), 409)
	u.m1.expect(add(3009), 201)
	expectSame(u.T, "the calls", u.callsOf(func() { u.m1.expect(add(3010), 201) }), shallow)
	u.m1.expect(add(3010), 409)
	u.m0.expect("DELETE "+q+"?all=true", 200)
	u.m1.expect(add(1), 201)
}

func testPriorities(u *usesCluster) {
	const claim = "POST /v2/queues/high/claims?ttl=1h&also=mid&also=low"
	for _, q := range []string{"low", "high", "mid"} {
		u.m0.expect("POST /v2/queues/"+q+"/jobs", 201)
	}
	for _, q := range []string{"high", "mid", "low"} {
		c := u.m1.keyed(q).expect(claim, 201, `"queue":"`+q+`"`)
		expectSame(u.T, "the repeat", u.m2.keyed(q).expect(claim, 201).url, c.url)
		u.m0.expect("DELETE "+c.url, 200)
	}
	u.m1.expect(claim, 204)
	u.m1.expect(claim+"&wait=true&timeout=100ms", 204)
	waiter := u.m1.with("X-Forwarded-For: 192.0.2.1").begin(claim + "&wait=true")
	u.m0.expect("POST /v2/queues/low/jobs?delay=200ms", 201)
	c := waiter.expect(201)
	expectSame(u.T, "the URL behind a proxy", c.url, "../low/claims/"+c.ID)

	// The first waiter sees both jobs, and leaves the less urgent one to the next.
	for range 5 {
		both, low := u.m1.begin(claim+"&wait=true"), u.m1.begin("POST /v2/queues/low/claims?ttl=1h&wait=true")
		u.m0.with(apitest.AsJSON).expect(batchOf(1, `{"op":"createInOrder","key":"/queues/low/jobs","value":""},{"op":"createInOrder","key":"/queues/high/jobs","value":""}`), 200)
		both.expect(201, `"queue":"high"`)
		settle()
		expectSame(u.T, "the second waiter is served", low.answered(), true)
	}
}

func testJobBatches(u *usesCluster) {
	const q = "POST /v2/queues/batch/batch/"
	m0, m1 := u.m0.with(apitest.AsJSON), u.m1.with(apitest.AsJSON)
	u.m0.expect(q+"claims", 204)
	for _, add := range []string{q + "jobs" + jobsOf("a", "b", "c", "d"), q + "jobs?delay=1ms" + jobsOf("e", "f")} {
		expectSame(u.T, "the repeat", m0.keyed(add).expect(add, 201).Jobs.ids(), m1.keyed(add).expect(add, 201).Jobs.ids())
	}
	settle()
	claims := u.m0.keyed("k").expect(q+"claims?count=5", 201).Claims
	expectSame(u.T, "the jobs", claims, "a b c d e")
	expectSame(u.T, "the repeat", u.m1.keyed("k").expect(q+"claims?count=5", 201).Claims.ids(), claims.ids())
	expectSame(u.T, "the calls", u.callsOf(func() { m1.expect(q+"renew?ttl=1h"+idsOf(claims), 200, `"lost":[]`) }), 1)
	expectSame(u.T, "the token", u.m2.expect("GET /v2/queues/batch/claims/"+claims[4].ID, 200, `"ttl":3`).Token, claims[4].Token)

	u.m0.expect("DELETE /v2/keys"+claims[1].Key, 200)
	u.m0.expect("DELETE /v2/queues/batch/jobs/"+claims[2].Job, 200)
	u.m0.expect("DELETE /v2/keys/queues/batch/tries/"+claims[3].Job, 200)
	rest := u.m0.expect(q+"claims", 201, `"try":2,"value":"b"`, `"try":1,"value":"f"`).Claims
	lost := fmt.Sprintf(`"lost":[%q,%q]`, claims[1].ID, claims[2].ID)
	m1.expect(q+"renew"+idsOf(claims), 200, lost)
	m0.keyed("k").expect(q+"finish"+idsOf(claims), 200, lost)
	m1.keyed("k").expect(q+"finish"+idsOf(claims), 200, lost)
	m1.expect(q+"finish"+idsOf(claims), 200, claims.ids()...)
	u.m1.keyed("k").expect(q+"claims?count=5", 410)
	expectSame(u.T, "the calls", u.callsOf(func() { m1.expect(q+"finish"+idsOf(rest), 200, `"lost":[]`) }), 1)
	u.expectNoKeys("batch")
	u.m0.expect("POST /v2/queues/notepad/batch/jobs \ufeff"+jobsOf("a")+"\r\n", 201)

	m0.expect(q+`jobs {"jobs":[{"value":"spent"},{"valueBase64":"/w=="},{"valueBase64":""}]}`, 201)
	u.m0.expect("DELETE /v2/keys"+u.m0.expect(q+"claims?count=1", 201).Claims[0].Key, 200)
	u.m0.expect(q+"claims?maxTries=1", 201, `"valueBase64":"/w=="`)
	u.m0.expectJobs("batch", 0, 2, 0, 1)
}

func testRacingBatches(u *usesCluster) {
	var workers []*pendingUse
	for i := range 9 { // 45 jobs in all
		workers = append(workers, u.member(i).send(fmt.Sprint("POST /v2/queues/race/batch/claims?wait=true&count=", i+1)))
	}
	expectWaiting(workers...)
	u.m0.with(apitest.AsJSON).expect("POST /v2/queues/race/batch/jobs"+jobsOf(make([]string, 100)...), 201)
	var jobs []string
	for i := range 3 {
		for _, w := range workers {
			<-w.done
		}
		workers = append(workers, u.member(i).send("POST /v2/queues/race/batch/claims?count=25"))
	}
	for _, w := range workers {
		for _, c := range w.expect(201).Claims {
			jobs = append(jobs, c.Job)
		}
	}
	slices.Sort(jobs)
	expectSame(u.T, "claims and different jobs", []int{len(jobs), len(slices.Compact(jobs))}, []int{100, 100})
}

func testLargeJobs(u *usesCluster) {
	const q = "/v2/queues/large"
	for range 5 {
		u.m0.expect("POST "+q+"/jobs "+strings.Repeat("x", 1<<20), 201)
	}
	expectSame(u.T, "the page", len(u.m0.expect("GET "+q+"/jobs", 200, `"after"`).Jobs), 4)
	for _, want := range []int{4, 1} {
		claims := u.m0.expect("POST "+q+"/batch/claims", 201).Claims
		expectSame(u.T, "the claims", len(claims), want)
		u.m0.with(apitest.AsJSON).expect("POST "+q+"/batch/finish"+idsOf(claims), 200, `"lost":[]`)
	}
}

func testBadJobRequests(u *usesCluster) {
	const q = "/v2/queues/bad"
	const add, finish, claim, end = "POST " + q + "/batch/jobs", "POST " + q + "/batch/finish", "POST " + q + "/claims?", "DELETE " + q + "/claims/1.a?"
	small := u.serve(0, httpapi.Config{MaxValueBytes: 3, MaxBatchBytes: 40})
	u.expectNoChange(func() {
		for _, bad := range [][2]string{
			{"DELETE " + q, "all=true"},
			{"DELETE " + q + "/jobs/..%2Fa", "one part of a key"},
			{add, "from 1 to 100"},
			{add + ` {"jobs":[]}`, "from 1 to 100"},
			{add + jobsOf(make([]string, 101)...), "from 1 to 100"},
			{add + jobsOf("a") + "{}", "the body must be"},
			{add + jobsOf("\xff"), "valueBase64"},
			{add + ` {"jobs":[{"value":"a\ud83d"}]}`, "surrogate"},
			{add + ` {"jobs":[{"value":"a","Value":"b"}]}`, "given twice"},
			{add + ` {"jobs":[{"value":"a"}],"delay":5}`, "in the query"},
			{add + ` {"jobs":[{"value":"a","delay":5}]}`, "unknown field"},
			{add + ` {"jobs":[{"value":{}}]}`, "unexpected object"},
			{add + ` {"jobs":[{"value":"a"},null]}`, "jobs[1] must have"},
			{add + "?maxDepth=1" + jobsOf("a", "b"), "never fit"},
			{finish + ` {"ids":["1"]}`, "not that of its job"},
			{finish + ` {"ids":["../x.a"]}`, "not a receipt"},
			{finish + ` {"ids":["1.a","1.a"]}`, "twice"},
			{"POST " + q + "/batch/claims?count=101", "from 1 to 100"},
			{claim + "raw=yes", "true or false"},
			{claim + "also=bad", "twice"},
			{claim + "also=../locks", "one part of a key"},
			{claim + strings.Repeat("also=a&", 10), "at most 9"},
			{end + "fail=a&retry=0", "either"},
			{end + "fail=" + strings.Repeat("x", 1025), "1024 bytes"},
		} {
			u.m0.expect(bad[0], 400, bad[1])
		}
		small.expect(add+jobsOf("four"), 413, "--max-value-bytes")
		small.expect(add+jobsOf("a", "b", "c"), 413, "--max-batch-bytes")
	})
}

// testJobPermissions leaves auth enabled.
func testJobPermissions(u *usesCluster) {
	const q = "/v2/queues/own"
	apitest.AddUser(u.T, u.Nodes[0], "app", "/queues/own/* /queues/high/* /queues/mid/*", "/queues/own/* /queues/high/* /queues/low/*")
	apitest.AddUser(u.T, u.Nodes[0], "producer", "", "/queues/own/jobs/*")
	const work = "/queues/own/jobs/* /queues/own/claims/* /queues/own/tries/* /queues/own/delayed/* /queues/own/failed/*"
	apitest.AddUser(u.T, u.Nodes[0], "worker", "/queues/own/*", work)
	apitest.EnableAuth(u.T, u.Nodes[0])
	app, producer := u.m0.with(apitest.Basic("app:pw")), u.m0.with(apitest.Basic("producer:pw"), apitest.AsJSON)
	job := producer.expect("POST "+q+"/batch/jobs?maxDepth=2"+jobsOf("a", "b"), 201).Jobs[0].ID
	u.expectNoChange(func() {
		producer.expect("POST "+q+"/jobs?maxDepth=2", 409)
		for _, line := range []string{"POST /v2/queues/depth/jobs?maxDepth=1", "GET " + q + "/jobs", "GET " + q + "/jobs/" + job, "DELETE " + q + "?all=true"} {
			producer.expect(line, 401)
		}
		app.expect("POST "+q+"/claims?also=mid", 401)
		app.expect("POST "+q+"/claims?also=low", 401)
	})
	app.expect("POST "+q+"/claims?also=high", 201)
	app.expect("DELETE "+q+"/jobs/"+job, 200)
	app.expect("DELETE "+q+"?all=true", 200)

	// A role without _requests ends its claims, whatever header its library adds.
	worker := u.m0.with(apitest.Basic("worker:pw"))
	for _, end := range []string{"", "?retry=0", "?retry=1h", "?fail=x"} {
		app.expect("POST "+q+"/jobs", 201)
		line := "DELETE " + worker.expect("POST "+q+"/claims", 201).url + end
		worker.keyed("k").expect(line, 200)
		worker.keyed("k").expect(line, 404)
	}
	line := "DELETE " + app.expect("POST "+q+"/claims", 201).url
	app.keyed("k").expect(line, 200)
	app.keyed("k").expect(line, 200)
}
