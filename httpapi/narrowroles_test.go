package httpapi_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// appRange is the v3 range from /app to /app0.
const appRange = `"key":"L2FwcA==","range_end":"L2FwcDA="`

// revealingRequests each show root a key or a value that contains "secret". They have the form "METHOD TARGET BODY".
var revealingRequests = []string{
	"GET /v2/keys/app?recursive=true",
	"GET /v2/keys/?recursive=true",
	"GET /v2/keys/app?recursive=true&wait=true&waitIndex=1",
	"GET /v2/history/app/secret/k",
	"GET /v2/changes/app?values=true",
	"GET /v2/changes?values=true",
	"POST /v2/undo/app?dryRun=true&index=INDEX",
	"POST /v2/undo?dryRun=true&index=INDEX",
	"GET /v2/events?prefix=/app&since=1",
	"GET /v2/search?prefix=/app&q=sec",
	"GET /v2/settings/app",
	"PUT /v2/settings/app?dryRun=true&prune=true {}",
	"GET /v2/usage?prefix=/app",
	"GET /v2/services", "GET /v2/services/secret", "GET /v2/services/secret/1", "GET /v2/services?down=true",
	`PUT /v2/drains/nowhere {"force":true,"reason":"secret"}`, "GET /v2/drains/nowhere",
	"GET /v2/locks", "GET /v2/locks/secret",
	"GET /v2/elections", "GET /v2/elections/secret",
	"GET /v2/queues", "GET /v2/queues/secret/jobs",
	"GET /v2/topics", "GET /v2/topics/secret/messages?after=0",
	"GET /v3/keys//app?prefix=true",
	"GET /v3/keys//app/secret/k",
	"GET /v3/changes?key=/app&values=true",
	"GET /v3/changes?values=true",
	"POST /v3/undo?key=/app&dryRun=true&index=2",
	"POST /v3/undo?dryRun=true&index=2",
	"GET /v3/usage?prefix=/app/",
	`POST /v3/kv/range {` + appRange + `}`,
	`POST /v3/kv/txn {"success":[{"request_txn":{"success":[{"request_range":{` + appRange + `}}]}}]}`,
	`POST /v3/watch {"create_request":{` + appRange + `,"start_revision":1}}`,
	`POST /v3/lease/timetolive {"ID":1,"keys":true}`,
	`POST /v3/election/leader {"name":"L2FwcA=="}`,
	`POST /v2/batch {"ops":[{"op":"set","key":"/app/other","value":"secret"}]}`,
	`POST /v3/kv/deleterange {` + appRange + `,"prev_kv":true}`, // last, because root's succeeds
}

func TestEveryRouteWithKeysHasARevealingRequest(t *testing.T) {
	for _, rt := range route.Table {
		hasKeys := rt.Protocol == route.HTTP1 && rt.Read == route.ByKey || rt.V3 && rt.Call == ""
		covered := slices.ContainsFunc(revealingRequests, func(r string) bool { return strings.Contains(r, " "+rt.Label) })
		if hasKeys && !covered && rt.Label != route.Barriers && rt.Label != route.V3Whoami {
			t.Errorf("revealingRequests lacks %s", rt.Pattern)
		}
	}
}

// The role has the directories as single keys, a sibling, and a neighbour whose name begins alike.
func TestNarrowRoleSeesNoOtherKey(t *testing.T) {
	t.Parallel()
	const exact = "/app /app/sec /services /locks /elections /queues /topics"
	for api, password := range map[string]string{"v2": "pw", "v3": "v3"} {
		t.Run("users of "+api, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				m := apitest.StartTwoAPIs(t)
				address := apitest.Serve(t, m.Node, httpapi.Config{Now: time.Now})
				index := writeSecrets(t, address)
				patterns := exact + " /app/own/* /apple*"
				apitest.AddUser(t, m, "narrow", patterns, patterns)
				for key := range strings.FieldsSeq(exact) {
					m.GrantV3(key, "")
				}
				m.GrantV3("/app/own/", "/app/own0")
				m.GrantV3("/apple", "/applf")
				m.SetUnified(true)
				m.SetAuth(api == "v2", api == "v3")
				narrow := apitest.Basic(map[string]string{"v2": "narrow", "v3": "app"}[api] + ":" + password)
				apitest.Expect(t, address, "GET /v3/keys//app/own/?prefix=true", "", 200, "", narrow)
				for _, request := range revealingRequests {
					request = strings.Replace(request, "INDEX", index, 1)
					if shown, body := showsSecret(t, address, request, narrow); shown {
						t.Errorf("%s shows the narrow role %s", request, body)
					}
					if shown, body := showsSecret(t, address, request, apitest.Basic(v3auth.Root+":"+password)); !shown {
						t.Errorf("%s shows root only %s", request, body)
					}
				}
			})
		})
	}
}

// writeSecrets returns the index of its first write.
func writeSecrets(t *testing.T, address string) (index string) {
	_, body := apitest.Expect(t, address, "PUT /v2/keys/app/secret/k?value=secret", "", 201, "")
	var first struct{ Node struct{ ModifiedIndex int } }
	if err := json.Unmarshal([]byte(body), &first); err != nil {
		t.Fatal(err)
	}
	apitest.Expect(t, address, "POST /v3/lease/grant", `{"ID":1,"TTL":3600}`, 200, "")
	for _, line := range []string{
		"PUT /v3/keys//app/secret/k", "PUT /v3/keys//app/secret/leased?lease=1", "PUT /v2/services/secret/1?ttl=1h",
		"POST /v2/locks/secret?ttl=1h", "POST /v2/elections/secret?ttl=1h", "POST /v2/queues/secret/jobs", "POST /v2/topics/secret/messages",
	} {
		method, target, _ := strings.Cut(line, " ")
		if resp, body := apitest.Request(t, address, method, target, "secret:80"); resp.StatusCode >= 300 {
			t.Fatal(line, body)
		}
	}
	return fmt.Sprint(first.Node.ModifiedIndex)
}

func showsSecret(t *testing.T, address, request, credentials string) (shown bool, body string) {
	part := strings.SplitN(request+" ", " ", 3)
	conn := apitest.OpenConn(t, address)
	defer conn.HangUp()
	headers := []string{credentials}
	if part[2] != "" {
		headers = append(headers, "Content-Type: application/json")
	}
	resp, err := conn.Do(part[0], part[1], strings.TrimSpace(part[2]), headers)
	if err != nil {
		t.Fatal(request, err)
	}
	defer time.AfterFunc(time.Second, conn.HangUp).Stop() // ends a watch
	body, _ = bufio.NewReader(resp.Body).ReadString(0)
	if resp.StatusCode >= 400 && strings.Contains(request, "secret") {
		return false, body // an error may repeat the request
	}
	return strings.Contains(body, "secret") || strings.Contains(body, apitest.B64("/app/secret/")), body
}
