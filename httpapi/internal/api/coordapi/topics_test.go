package coordapi_test

import (
	"fmt"
	"strings"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/coord"
)

// publish sends each word as a message, through the members in turn.
func (u *usesCluster) publish(topic, words string) (ids []string) {
	u.Helper()
	for i, word := range strings.Fields(words) {
		ids = append(ids, u.member(i).expect("POST /v2/topics/"+topic+"/messages "+word, 201).ID)
	}
	return ids
}

func (p usesPort) expectMessages(target, want string, texts ...string) usesAnswer {
	p.t.Helper()
	a := p.expect("GET /v2/topics/"+target, 200, texts...)
	expectSame(p.t, target, a.Messages, want)
	return a
}

func testTopic(u *usesCluster) {
	u.m0.expectMessages("t/messages", "", `"messages":[],"missed":0`)
	ids := u.publish("t", "a b c")
	page := u.m0.expectMessages("t/messages?limit=2", "a b", `"id":"`+ids[0]+`"`)
	end := u.m1.expectMessages("t/messages?after="+page.Position, "c", `"missed":0`)
	u.m1.expectMessages("t/messages?after="+ids[0], "b c")
	u.m1.expectMessages("t/messages?after=0", "a b c")
	u.m1.expectMessages("t/messages?after=now", "")
	u.m2.expectMessages("t/messages?wait=true&timeout=10ms&after="+end.Position, "")
	after, now := u.m2.begin("GET /v2/topics/t/messages?wait=true&after="+end.Position), u.m1.begin("GET /v2/topics/t/messages?wait=true&after=now")
	u.publish("t", "d")
	expectSame(u.T, "the awaited messages", []any{after.expect(200).Messages, now.expect(200).Messages}, "[d d]")
	u.m0.expect("DELETE /v2/keys/topics/t/"+ids[1], 200)
	u.m2.expectMessages("t/messages?after="+ids[0], "c d", `"missed":1,"position"`)
	u.m2.expectMessages("t/messages", "a c d", `"missed":0`)
}

func testSubscribers(u *usesCluster) {
	const one, two = "/v2/topics/s/subscribers/one", "/v2/topics/s/subscribers/two"
	u.publish("s", "old")
	u.m0.expect("GET /v2/topics/s/messages?subscriber=one", 404, "create it")
	u.m0.expect("PUT "+one, 200)
	u.m0.expect("PUT "+two+"?position=0", 200)
	ids := u.publish("s", "a b")
	u.m1.expect("PUT "+one, 200) // which does not move it

	// A copy of the position, which has another index, must mean the same.
	const position = "/v2/keys/topics/s/_subscribers/one/position"
	_, stored := apitest.Expect(u.T, u.m1.address, "GET "+position+"?raw=true", "", 200, "")
	u.m1.expect("PUT "+position+"?value="+stored, 200)
	for range 2 {
		u.m1.expectMessages("s/messages?subscriber=one", "a b")
	}
	u.m2.expectMessages("s/messages?subscriber=two", "old a b")
	u.m2.expect("PUT "+one+"?position="+ids[0], 200, ids[0])
	u.m0.expect("PUT "+one+"?position=1", 200, ids[0])
	u.m0.expectMessages("s/messages?subscriber=one", "b")
	u.m1.expect("GET "+one, 200, `"lag":1`)
	page := u.m1.expect("GET /v2/topics/s?limit=1", 200, `"messageCount":3,"subscriberCount":2,"lag":3`)
	expectSame(u.T, "the pages", []any{page.Subscribers, u.m1.expect("GET /v2/topics/s?after="+page.After, 200).Subscribers}, "[one two]")
	u.m1.expect("GET "+two+"?maxCount=2", 200, `"lag":2,"atLeast":true`)
	u.m2.expect("DELETE "+one, 200)
	u.m0.expect("DELETE "+one, 404)
	u.m0.expect("GET "+one, 404)

	// A message that was kept when the subscriber began can be missed, and one that was gone cannot.
	u.m0.expect("DELETE /v2/keys/topics/s/"+u.m0.expectMessages("s/messages?limit=1", "old").Position, 200)
	u.m0.expect("PUT "+one+"?position=0", 200)
	u.m0.expect("DELETE /v2/keys/topics/s/"+ids[0], 200)
	u.m1.expectMessages("s/messages?subscriber=one", "b", `"missed":1`)
}

func testTopicStream(u *usesCluster) {
	u.publish("sse", "a")
	events := u.m1.stream("/v2/topics/sse/messages")
	ids := u.publish("sse", "b c d")
	events.expect(`"value":"a"`, `"value":"b"`)
	events.HangUp()
	expectSame(u.T, "the id of the event", events.lastID, ids[0])
	u.m0.expect("DELETE /v2/keys/topics/sse/"+ids[1], 200)
	events = u.m2.with("Last-Event-ID: " + events.lastID).stream("/v2/topics/sse/messages?after=0&timeout=100ms")
	events.expect(`missed {"missed":1}`, `"value":"d"`)
	expectSame(u.T, "the end", events.next(), "")
}

func testMissedMessages(u *usesCluster) {
	ids := u.publish("gaps", "a")
	u.m0.expect("POST /v2/topics/gaps/messages?keep=1 brief", 201)
	u.publish("gaps", "c")
	u.m1.await("/v2/topics/gaps", `"messageCount":2`)
	u.m1.expectMessages("gaps/messages?after="+ids[0], "c", `"missed":1,"position"`)
	u.clearHistory("/topics")
	u.publish("gaps", "d")
	end := u.m1.expectMessages("gaps/messages?after="+ids[0], "c d", `"missed":1,"unverified":true`)
	u.m2.expectMessages("gaps/messages?after="+end.Position, "", `"missed":0,"position"`)
	events := u.m2.stream("/v2/topics/gaps/messages?after=" + ids[0])
	defer events.HangUp()
	events.expect(`missed {"missed":1,"unverified":true}`, `"value":"c"`, `"value":"d"`)
}

// A stream sends its last message at once, also if that has just filled a page.
func testStreamAfterBurst(u *usesCluster) {
	events := u.m0.stream("/v2/topics/burst/messages")
	defer events.HangUp()
	settle()
	began := time.Now()
	u.m0.with(apitest.AsJSON).expect(batchOf(coord.TopicPage, `{"op":"createInOrder","key":"/topics/burst","value":"m"}`), 200)
	for range coord.TopicPage {
		events.expect(`"value":"m"`)
	}
	expectSame(u.T, "the seconds until the last message", int(time.Since(began).Seconds()), 0)
}

// testCopiedIDs writes messages under their ids, as a restore or a mirror does.
func testCopiedIDs(u *usesCluster) {
	set := func(key, value string) string { return `{"op":"set","key":"` + key + `","value":"` + value + `"}` }
	write := func(n int, op string) { u.m0.with(apitest.AsJSON).expect(batchOf(n, op), 200) }
	for topic, between := range map[string]int{"near": 1, "far": coord.TopicPage} { // the event is on the same page, or on a later one
		ids := u.publish("elsewhere", "a b")
		u.publish(topic, "new")
		write(between, set("/topics/"+topic+"/other", ""))
		write(1, set("/topics/"+topic+"/"+ids[1], "restored"))
		write(1, set("/topics/"+topic+"/"+coord.ID(1<<50), "ahead"))
		u.m1.expectMessages(topic+"/messages?after="+ids[0], "restored new", `"missed":0`)
		u.m1.expectMessages(topic+"/messages", "restored new", `"missed":0`)
	}
}

// testIDsAboveIndex copies one key with a high id into each queue or topic, and tries each way to add to it.
func testIDsAboveIndex(u *usesCluster) {
	const cure = "load --renumber"
	high, asJSON := coord.ID(1<<50), u.m1.with(apitest.AsJSON)
	for i, key := range []string{"jobs/" + high, "failed/" + high + "-7", "delayed/" + coord.DelayedName(time.Now().Add(time.Hour), 0, high)} {
		dir := fmt.Sprint("/queues/ahead", i)
		u.m1.expect("POST /v2"+dir+"/jobs before", 201)
		u.m1.expect("PUT /v2/keys"+dir+"/"+key+"?value=copy", 201)
		u.expectNoChange(func() {
			for _, query := range []string{"", "?delay=1h", "?maxDepth=9"} {
				u.m1.expect("POST /v2"+dir+"/jobs"+query+" new", 400, cure)
				u.m1.keyed("k").expect("POST /v2"+dir+"/batch/jobs"+query+` {"jobs":[{"value":"a"},{"value":"b"}]}`, 400, cure)
			}
			u.m1.expect("POST /v2/keys"+dir+"/jobs?value=new", 400, cure)
			asJSON.expect(batchOf(2, `{"op":"createInOrder","key":"`+dir+`/jobs"}`), 400, cure)
		})
		u.m1.expect("PUT /v2/keys"+dir+"/delayed/_id?value=", 201) // the copy goes on
		u.m1.expect("DELETE /v2/keys"+dir+"/"+key, 200)
		u.m1.expect("PUT /v2/keys"+dir+"/jobs/named?value=job", 201)
		u.m2.expect("POST /v2"+dir+"/jobs after", 201)
	}

	u.publish("ahead", "before")
	u.m1.expect("PUT /v2/keys/topics/ahead/"+high+"?value=copy", 201)
	u.m1.expect("POST /v2/topics/ahead/messages new", 400, cure)
	u.m1.expect("POST /v2/keys/topics/ahead?value=new", 400, cure)

	u.m1.expect("PUT /v2/keys/app/jobs/"+high+"?value=copy", 201)
	u.m1.expect("POST /v2/keys/app/jobs?value=new", 201) // as in etcd
}
