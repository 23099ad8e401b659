package coordapi_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// contenderID is a name as package recipe writes it through /v2/keys.
const contenderID = "ABCDEFGHIJKLMNOPQRSTUVWXYZ-1s"

func (p usesPort) expectKeys(status int, keys ...string) {
	p.t.Helper()
	for _, key := range keys {
		p.expect("GET /v2/keys"+key+"?quorum=true", status)
	}
}

// leaveNames leaves n idle names, by writing and deleting a key in each. pattern has a %d.
func (p usesPort) leaveNames(pattern string, n int) {
	p.t.Helper()
	var ops []string
	for i := range n {
		ops = append(ops, fmt.Sprintf(`{"op":"set","key":%q,"value":""},{"op":"delete","key":%[1]q}`, fmt.Sprintf(pattern, i)))
		if len(ops) == 50 || i == n-1 {
			p.with(apitest.AsJSON).expect(batchOf(1, strings.Join(ops, ",")), 200)
			ops = nil
		}
	}
}

func TestUnusedNames(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		u := &usesCluster{T: t, Cluster: clustertest.Start(t, clustertest.Options{Members: 3, Groups: 2})}
		m := u.serve(0, httpapi.Config{})
		first := m.expect("POST /v2/locks/n", 201)
		m.expect("DELETE "+first.url, 200)
		m.expect("POST /v2/locks/again?ttl=1", 201)
		m.expect("POST /v2/barriers/paused?count=1", 200)
		m.expect("PUT /v2/topics/subscribed/subscribers/s", 200)
		for _, line := range []string{
			"POST /v2/elections/n?ttl=1", "POST /v2/queues/n/jobs?delay=1", "POST /v2/topics/n/messages?keep=1",
			"PUT /v2/keys/locks/a/b/" + contenderID + "?ttl=1", "PUT /v2/keys/barriers/paused/" + contenderID + "?ttl=1",
			"POST /v2/locks/held?ttl=600", "POST /v2/queues/later/jobs?delay=1h", "PUT /v2/services/web/a?ttl=1 h:1",
			"PUT /v2/keys/locks/plain/k?ttl=1", "POST /v2/keys/queues/plain/jobs?ttl=1", "POST /v2/keys/topics/plain?ttl=1",
			"PUT /v2/keys/locks/noted/_note", "POST /v2/locks/noted?ttl=1", "PUT /v2/keys/barriers/once/open",
			"PUT /v2/keys/queues/plain/claims/1?value=me&ttl=1", "PUT /v2/keys/queues/noted/tries/max", "POST /v2/queues/noted/jobs",
			"PUT /v2/keys/topics/noted/_last?value=mine", "PUT /v2/keys/topics/noted/_links?dir=true",
		} {
			m.expect(line, 201)
		}
		m.expect("DELETE /v2/queues/cancelled/jobs/"+m.expect("POST /v2/queues/cancelled/jobs", 201).ID, 200)
		m.expect("DELETE "+m.expect("POST /v2/queues/noted/claims", 201).url, 200)
		m.expect("POST /v2/queues/noted/claims", 204)
		m.expect("POST /v2/queues/purged/jobs", 201)
		m.expect("DELETE /v2/queues/purged?all=true", 200)
		m.expect("POST /v2/barriers/once?count=2", 200)
		m.expect("DELETE "+m.expect("POST /v2/queues/n/claims?wait=true", 201).url, 200)
		m.expect("PUT /v2/keys/topics/n/_links?dir=true&prevExist=true&ttl=1", 200) // in place of five minutes
		time.Sleep(2 * time.Second)
		m.expect("PUT /v2/keys/topics/n/_links?dir=true", 201)

		// A few idle names stay, and queues and topics are shown.
		const sweepTime = 30 * time.Second
		time.Sleep(sweepTime)
		idle := []string{"/locks/n", "/queues/n", "/topics/n", "/locks/a/b", "/queues/cancelled", "/queues/purged"}
		m.expectKeys(200, idle...)
		expectSame(t, "queues", m.expect("GET /v2/queues", 200).Queues, "cancelled later n noted plain purged")
		expectSame(t, "topics", m.expect("GET /v2/topics", 200).Topics, "n noted plain subscribed")

		// Each collection keeps the 1,000 that were used last.
		const orders = "/locks/%d/" + contenderID
		waiter := m.begin("POST /v2/queues/purged/batch/claims?also=cancelled&wait=true")
		m.leaveNames(orders, 1000)
		m.leaveNames("/queues/%d/_requests/r", 1000)
		m.leaveNames("/topics/%d/_requests/r", 1000)
		m.expect("POST /v2/locks/again?ttl=1", 201)
		time.Sleep(sweepTime)
		m.expectKeys(404, append(idle, "/locks/0")...)
		m.expectKeys(200, "/locks/1", "/locks/again", "/queues/0", "/topics/0", "/locks/plain", "/queues/plain", "/topics/plain")
		expectSame(t, "locks", m.expect("GET /v2/locks", 200).Locks, "held")
		m.expect("POST /v2/queues/cancelled/jobs?maxDepth=1", 201)
		waiter.expect(201)
		m.expect("GET /v2/topics/n/messages?after="+fmt.Sprint(first.Token), 200, `"missed":1`)

		// All members restart before they have swept.
		second := m.expect("POST /v2/locks/n", 201)
		expectSame(t, "the token rises", second.Token > first.Token, true)
		m.expect("DELETE "+second.url, 200)
		m.expect("POST /v2/queues/n/jobs", 201)
		m.expect("DELETE "+m.expect("POST /v2/queues/n/claims", 201).url, 200)
		settle()
		for i := range 3 {
			u.Stop(i)
		}
		u.Restart(0, 1, 2)
		m = u.serve(1, httpapi.Config{})
		time.Sleep(sweepTime)
		m.expectKeys(404, "/locks/1", "/queues/0")
		m.expectKeys(200, "/locks/2", "/locks/again", "/locks/n", "/queues/1", "/queues/n", "/locks/plain", "/queues/plain", "/topics/plain")

		// The advice of doctor.
		for _, dir := range []string{"locks", "queues", "topics", "barriers"} {
			m.expect("PUT /v2/keys/"+dir+"/_sweep", 201)
		}
		m.expect("PUT /v2/keys/locks/younger?dir=true", 201)
		time.Sleep(sweepTime)
		m.expectKeys(404, "/locks/plain", "/queues/plain", "/topics/plain", "/locks/_sweep", "/locks/n")
		m.expectKeys(200, "/locks/held", "/locks/noted", "/locks/younger", "/elections/n", "/queues/noted/tries/max", "/queues/later",
			"/topics/subscribed", "/topics/noted/_last", "/barriers/once", "/barriers/paused", "/services/web")
	})
}
