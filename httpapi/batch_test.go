package httpapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// TestBatchOnGroups covers what scripts cannot: several groups, and long bodies and responses.
func TestBatchOnGroups(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const groups = 4
		c := clustertest.Start(t, clustertest.Options{Groups: groups})
		address := apitest.ServeMember(t, c, 0, httpapi.Config{MaxBatchBytes: 200_000})
		post := func(ops string, status int, want string) string {
			t.Helper()
			resp, body := apitest.Request(t, address, "POST", "/v2/batch", `{"ops":[`+ops+`]}`, "> Content-Type: application/json")
			if resp.StatusCode != status || !strings.Contains(body, want) {
				t.Fatalf("%s %.300s, want %d with %s", resp.Status, body, status, want)
			}
			return body
		}
		// Names of 20 digits belong to the group of their number.
		post(fmt.Sprintf(`{"op":"set","key":"/%020d"},{"op":"set","key":"/%020d"}`, 1, 2), http.StatusBadRequest, "different key groups")
		set := `,{"op":"set","key":"/d/k","value":"` + strings.Repeat("v", 1000) + `"}`
		const inOrder = `{"op":"createInOrder","key":"/"}`
		post(inOrder+strings.Repeat(set, 200), http.StatusRequestEntityTooLarge, "--max-batch-bytes")

		var batch, history struct {
			Events []struct {
				Node struct {
					Key           string
					ModifiedIndex int
				}
			}
		}
		body := post(inOrder+strings.Repeat(set, 100), http.StatusOK, `"action":"batch"`)
		if err := json.Unmarshal([]byte(body), &batch); err != nil || len(batch.Events) != 101 {
			t.Fatalf("%d events, %v", len(batch.Events), err)
		}
		first := batch.Events[0].Node
		if resp, body := apitest.Request(t, address, "GET", "/v2/keys"+first.Key, ""); resp.StatusCode != http.StatusOK {
			t.Errorf("the key made in the root: %s", body)
		}
		_, body = apitest.Request(t, address, "GET", "/v2/history/d/k", "")
		if err := json.Unmarshal([]byte(body), &history); err != nil || len(history.Events) != 100 {
			t.Fatalf("%d events in the history, %v", len(history.Events), err)
		}
		for i := 1; i <= 100; i++ {
			if e := batch.Events[i]; e.Node.ModifiedIndex != first.ModifiedIndex+i*groups || e != history.Events[100-i] {
				t.Fatalf("event %d after %v is %v, in the history %v", i, first, e, history.Events[100-i])
			}
		}
	})
}
