package releasetest

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// fillUses stores a lock, a leader, a service, a job in each state, and a topic with unread messages.
func fillUses(t *testing.T, m *procs.Member) {
	t.Helper()
	const ttl = "?ttl=300000000" // the routes allow ten years
	succeed(t, m, "POST", "/v2/queues/q/jobs", "failed")
	var claim struct{ ID string }
	must(t, json.Unmarshal([]byte(succeed(t, m, "POST", "/v2/queues/q/claims"+ttl+"&maxTries=1", "")), &claim))
	for _, w := range [][3]string{
		{"DELETE", "/queues/q/claims/" + claim.ID + "?retry=0", ""},
		{"POST", "/queues/q/jobs", "claimed"},
		{"POST", "/queues/q/claims" + ttl + "&maxTries=1", ""},
		{"POST", "/queues/later/jobs?delay=300000000", "delayed"},
		{"POST", "/queues/q/jobs", "ready"},
		{"POST", "/locks/l" + ttl, "holder"},
		{"POST", "/elections/e" + ttl, "chosen"},
		{"PUT", "/services/web/a" + ttl, "192.0.2.1:80"},
		{"PUT", "/topics/t/subscribers/s", ""},
		{"POST", "/topics/t/messages?keep=300000000", "unread"},
	} {
		succeed(t, m, w[0], "/v2"+w[1], w[2])
	}
}

// usesKeys returns the answers that show the keys behind fillUses.
func usesKeys(t *testing.T, m *procs.Member) (lines string) {
	t.Helper()
	for _, dir := range []string{"locks", "elections", "services", "queues", "topics"} {
		lines += ask(t, m, "root", "/v2/keys/"+dir+"?recursive=true&sorted=true")
	}
	return lines
}

// expectUses checks that the routes go on from the keys of fillUses, if the release has them. It changes those keys.
func expectUses(t *testing.T, r release, m *procs.Member) {
	t.Helper()
	if !r.has("uses") {
		return
	}
	for _, q := range [][4]string{
		{"GET", "/locks/l", "", `"value":"holder"`},
		{"GET", "/elections/e", "", `"value":"chosen"`},
		{"GET", "/services/web", "", "192.0.2.1"},
		{"GET", "/queues/q", "", `"claimed":1`},
		{"GET", "/queues/q/failed", "", `"value":"failed"`},
		{"POST", "/queues/q/jobs", "new", ""},
		{"POST", "/queues/q/claims?ttl=1h", "", `"value":"ready"`},
		{"POST", "/queues/q/claims?ttl=1h", "", `"value":"new"`},
		{"POST", "/topics/t/messages", "new", ""},
		{"GET", "/topics/t/subscribers/s", "", `"lag":2`},
		{"GET", "/topics/t/messages?subscriber=s", "", `"value":"unread"`},
	} {
		if answer := succeed(t, m, q[0], "/v2"+q[1], q[2]); !strings.Contains(answer, q[3]) {
			t.Errorf("%s %s: %s lacks %s", q[0], q[1], answer, q[3])
		}
	}
}
