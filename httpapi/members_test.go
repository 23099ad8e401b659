package httpapi_test

import (
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// A body of 64 KiB is read, a longer one is not.
func TestMemberBodySize(t *testing.T) {
	const limit = 64 << 10
	address := apitest.Serve(t, newMember(t), httpapi.Config{})
	body := `{"peerURLs":["http://10.0.0.10:2380"]}`
	for size, want := range map[int]int{limit: http.StatusCreated, limit + 1: http.StatusRequestEntityTooLarge, 1 << 20: http.StatusRequestEntityTooLarge} {
		padded := body + strings.Repeat(" ", size-len(body))
		status, text := apitest.SendJSON(t, http.MethodPost, "http://"+address+"/v2/members", padded)
		if status != want {
			t.Errorf("%d bytes: got %d %s, want %d", size, status, text, want)
		}
		if tooLong := `{"message":"the body is longer than 65536 bytes"}`; want >= 400 && text != tooLong {
			t.Errorf("%d bytes: got %s, want %s", size, text, tooLong)
		}
	}
}

// /v2/members and /v2/machines, which python-etcd and Patroni follow, show a change at once on the
// member that made it, and eventually on the others.
func TestMembersComeAndGo(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: 4})
		one, two := "http://"+apitest.ServeMember(t, c, 0, httpapi.Config{}), "http://"+apitest.ServeMember(t, c, 1, httpapi.Config{})
		status, text := apitest.SendJSON(t, http.MethodPost, one+"/v2/members", `{"peerURLs":["http://127.0.0.1:1"]}`)
		var added struct{ ID string }
		if err := json.Unmarshal([]byte(text), &added); err != nil || status != http.StatusCreated {
			t.Fatalf("add: %d %s", status, text)
		}
		id := added.ID
		entry := `{"id":"` + id + `","name":"","peerURLs":["http://127.0.0.1:1"],"clientURLs":[]}`
		expectMembers(t, one, 4, entry)
		poll.Until(t, "the other member lists it", func() bool { return strings.Contains(getText(t, two+"/v2/members"), entry) })
		expectMachines(t, one, "http://127.0.0.1:1000, http://127.0.0.1:1001, http://127.0.0.1:1002")

		if status, text := apitest.SendJSON(t, http.MethodPut, two+"/v2/members/"+id, `{"peerURLs":["http://127.0.0.1:2"]}`); status != http.StatusNoContent {
			t.Errorf("update: %d %s", status, text)
		}
		expectMembers(t, two, 4, strings.Replace(entry, "127.0.0.1:1", "127.0.0.1:2", 1))
		for _, leaving := range []string{id, formatID(c.Nodes[2])} {
			removeMember(t, one+"/v2/members/"+leaving)
			if status, text := apitest.SendJSON(t, http.MethodDelete, one+"/v2/members/"+leaving, ""); status != http.StatusGone {
				t.Errorf("remove %s again: %d %s", leaving, status, text)
			}
		}
		expectMembers(t, one, 2, "")
		expectMachines(t, one, "http://127.0.0.1:1000, http://127.0.0.1:1001")
		poll.Until(t, "the removed member knows", func() bool {
			select {
			case <-c.Nodes[2].Removed():
				return true
			default:
				return false
			}
		})
	})
}

// removeMember sends a DELETE and repeats it after a 500. On a busy machine another member can seem
// unreachable, or the removal can outlast its request.
func removeMember(t *testing.T, url string) {
	t.Helper()
	repeated := false
	poll.Until(t, "the removal succeeds", func() bool {
		switch status, text := apitest.SendJSON(t, http.MethodDelete, url, ""); {
		case status == http.StatusNoContent, status == http.StatusGone && repeated:
			return true
		case status != http.StatusInternalServerError:
			t.Fatalf("DELETE %s: %d %s", url, status, text)
		}
		repeated = true
		return false
	})
}

func formatID(n *cluster.Node) string { return strconv.FormatUint(n.Status().ID, 16) }

func getText(t *testing.T, url string) string {
	t.Helper()
	status, text := apitest.SendJSON(t, http.MethodGet, url, "")
	if status != http.StatusOK {
		t.Errorf("GET %s: %d %s", url, status, text)
	}
	return text
}

// expectMembers wants count members listed, one of them as entry says.
func expectMembers(t *testing.T, base string, count int, entry string) {
	t.Helper()
	text := getText(t, base+"/v2/members")
	if n := strings.Count(text, `"id":`); n != count || !strings.Contains(text, entry) {
		t.Errorf("got %d members, want %d, one of them %s:\n%s", n, count, entry, text)
	}
}

func expectMachines(t *testing.T, base, want string) {
	t.Helper()
	if got := getText(t, base+"/v2/machines"); got != want {
		t.Errorf("machines: got %q, want %q", got, want)
	}
}
