//go:build e2e

package schematest

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
)

// createFixtures stores something under the names that schemathesis.toml suggests, so that requests can find it. It
// returns the IDs that the member chose, by the names of their placeholders in that file.
func createFixtures(t *testing.T, member string) map[string]string {
	t.Helper()
	for _, key := range []string{"/v2/keys/a", "/v2/keys/b/a", "/v3/keys/a", "/v3/keys/b/a"} {
		create(t, http.MethodPut, member+key, "")
	}
	post := func(path, body string) string { return create(t, http.MethodPost, member+path, body) }

	post("/v3/auth/user/add", `{"name":"YQ==","password":"secret"}`)
	post("/v3/auth/role/add", `{"name":"YQ=="}`)
	post("/v3/lease/grant", `{"ID":"7","TTL":"3600"}`)
	post("/v3/election/campaign", `{"name":"YQ==","lease":"7"}`)

	failedJob := post("/v2/queues/a/jobs", "fails")
	create(t, http.MethodDelete, member+"/v2/queues/a/claims/"+post("/v2/queues/a/claims", "")+"?fail=broken", "")
	post("/v2/queues/a/jobs", "runs")
	return map[string]string{
		"FAILED_JOB_ID": failedJob,
		"CLAIM_ID":      post("/v2/queues/a/claims?ttl=1h", ""),
		"HOLDER_ID":     post("/v2/locks/a?ttl=1h", ""),
		"LEADER_ID":     post("/v2/elections/a?ttl=1h", ""),
	}
}

// create sends a request that must succeed, and returns the field "id" of the response, if there is one.
func create(t *testing.T, method, url, body string) string {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode >= http.StatusBadRequest {
		t.Fatalf("%s %s: %s %s %v", method, url, resp.Status, text, err)
	}
	var created struct{ ID string }
	if err := json.Unmarshal(text, &created); err != nil {
		t.Fatalf("%s %s: %v", method, url, err)
	}
	return created.ID
}
