package httpapi_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/internal/simtest"
)

// contenderID is a name as package recipe writes it through /v2/keys.
const contenderID = "ABCDEFGHIJKLMNOPQRSTUVWXYZ-1s"

func (p usesPort) expectKeys(status int, keys ...string) {
	p.t.Helper()
	for _, key := range keys {
		p.expect("GET /v2/keys"+key+"?quorum=true", status)
	}
}

func TestUnusedNames(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		u := &usesCluster{T: t, Cluster: clustertest.Start(t, clustertest.Options{Members: 3, Groups: 2})}
		m := u.serve(0, httpapi.Config{})
		first := m.expect("POST /v2/locks/n", 201)
		m.expect("DELETE "+first.url, 200)
		m.expect("POST /v2/barriers/n?count=1", 200)
		m.expect("POST /v2/barriers/paused?count=1", 200)
		m.expect("PUT /v2/topics/subscribed/subscribers/s", 200)
		for _, line := range []string{
			"POST /v2/elections/n?ttl=1", "POST /v2/queues/n/jobs?delay=1", "POST /v2/topics/n/messages?keep=1",
			"PUT /v2/keys/locks/a/b/" + contenderID + "?ttl=1", "PUT /v2/keys/barriers/paused/" + contenderID + "?ttl=1",
			"POST /v2/locks/held?ttl=600", "POST /v2/queues/later/jobs?delay=1h", "PUT /v2/services/web/a?ttl=1 h:1",
			"PUT /v2/keys/locks/plain/k?ttl=1", "POST /v2/keys/queues/plain/jobs?ttl=1", "POST /v2/keys/topics/plain?ttl=1",
			"PUT /v2/keys/locks/noted/_note", "POST /v2/locks/noted?ttl=1", "PUT /v2/keys/barriers/once/open",
			"PUT /v2/keys/queues/plain/claims/1?value=me&ttl=1", "PUT /v2/keys/queues/noted/tries/max", "POST /v2/queues/noted/jobs",
		} {
			m.expect(line, 201)
		}
		m.expect("DELETE /v2/queues/cancelled/jobs/"+m.expect("POST /v2/queues/cancelled/jobs", 201).ID, 200)
		m.expect("DELETE "+m.expect("POST /v2/queues/noted/claims", 201).url, 200)
		m.expect("POST /v2/queues/purged/jobs", 201)
		m.expect("DELETE /v2/queues/purged?all=true", 200)
		m.expect("POST /v2/barriers/once?count=2", 200)
		m.expect("DELETE "+m.expect("POST /v2/queues/n/claims?wait=true", 201).url, 200)
		m.expect("PUT /v2/keys/topics/n/_links?dir=true&prevExist=true&ttl=1", 200) // in place of five minutes
		time.Sleep(2 * time.Second)
		m.expect("PUT /v2/keys/topics/n/_links?dir=true", 201)

		busy := m.expect("POST /v2/locks/busy?ttl=1", 201)
		for range 3 {
			time.Sleep(5 * time.Second)
			m.expect("POST /v2/locks/busy?ttl=1", 201)
		}
		m.expect("GET /v2/keys/locks/busy", 200, fmt.Sprintf(`"createdIndex":%d}}`, busy.Token))
		m.expectKeys(404, "/locks/n", "/elections/n", "/barriers/n", "/queues/n", "/topics/n", "/locks/a/b", "/queues/cancelled", "/queues/purged")
		needed := []string{"/locks/held", "/locks/noted", "/queues/noted/tries/max", "/queues/later", "/topics/subscribed", "/barriers/once", "/services/web"}
		m.expectKeys(200, append(needed, "/barriers/paused", "/locks/plain", "/queues/plain", "/topics/plain")...)
		expectSame(t, "queues", m.expect("GET /v2/queues", 200).Queues, "later")
		expectSame(t, "topics", m.expect("GET /v2/topics", 200).Topics, "subscribed")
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
		time.Sleep(15 * time.Second)
		m.expectKeys(404, "/locks/n", "/queues/n")
		m.expectKeys(200, "/locks/plain", "/queues/plain", "/topics/plain")

		// The advice of doctor.
		for _, dir := range []string{"locks", "queues", "topics", "barriers"} {
			m.expect("PUT /v2/keys/"+dir+"/_sweep", 201)
		}
		m.expect("PUT /v2/keys/locks/younger?dir=true", 201)
		time.Sleep(15 * time.Second)
		m.expectKeys(404, "/locks/plain", "/queues/plain", "/topics/plain", "/locks/_sweep")
		m.expectKeys(200, append(needed, "/locks/younger", "/barriers/paused")...)
	})
}
