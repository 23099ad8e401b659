//go:build e2e && linux

package deploytest

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"testing"
	"time"
)

// request fails unless the status is 2xx, and decodes the body into answer unless that is nil.
func request(method, url string, answer any) error {
	req, err := http.NewRequest(method, url, nil)
	if err != nil {
		return err
	}
	client := http.Client{Timeout: 15 * time.Second, Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: trusted.Load()}}
	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode/100 != 2 {
		body, _ := io.ReadAll(resp.Body)
		return fmt.Errorf("%s %s: %s: %s", method, url, resp.Status, body)
	}
	if answer == nil {
		return nil
	}
	return json.NewDecoder(resp.Body).Decode(answer)
}

// await gets url until that succeeds.
func await(t *testing.T, url string, answer any) {
	t.Helper()
	eventually(t, func() error { return request(http.MethodGet, url, answer) })
}

// writes is the keys that a cluster has acknowledged. Each has its name as its value.
type writes []string

// add writes new keys through a member, several so that they fall into different groups.
func (w *writes) add(t *testing.T, member string) {
	t.Helper()
	for range 8 {
		key := fmt.Sprint("key", len(*w))
		eventually(t, func() error { return request(http.MethodPut, member+"/v2/keys/"+key+"?value="+key, nil) })
		*w = append(*w, key)
	}
}

// verify checks that each member has all the keys, and that these members and
// no others vote in every group. It returns their ids.
func (w *writes) verify(t *testing.T, members ...string) (ids []string) {
	t.Helper()
	for _, member := range members {
		await(t, member+"/readyz", nil)
		var self struct{ ID string }
		await(t, member+"/v2/stats/self", &self)
		ids = append(ids, self.ID)

		type node struct{ Key, Value string }
		var root struct{ Node struct{ Nodes []node } }
		await(t, member+"/v2/keys/?quorum=true", &root)
		for _, key := range *w {
			if !slices.Contains(root.Node.Nodes, node{"/" + key, key}) {
				t.Fatalf("%s has lost %s", member, key)
			}
		}
	}
	for _, member := range members {
		eventually(t, func() error { return checkVoters(member, ids) })
	}
	return ids
}

func checkVoters(member string, want []string) error {
	var stats struct {
		Groups []struct{ Voters []string }
		Meta   struct{ Voters []string }
	}
	if err := request(http.MethodGet, member+"/v2/stats/groups", &stats); err != nil {
		return err
	}
	for _, group := range append(stats.Groups, stats.Meta) {
		if !slices.Equal(slices.Sorted(slices.Values(group.Voters)), slices.Sorted(slices.Values(want))) {
			return fmt.Errorf("%s has the voters %v, want %v", member, group.Voters, want)
		}
	}
	return nil
}

// wantReplaced fails unless the members at the given positions, and only they, have a new id.
func wantReplaced(t *testing.T, before, after []string, positions ...int) {
	t.Helper()
	for i := range before {
		if (before[i] != after[i]) != slices.Contains(positions, i) {
			t.Fatalf("the ids were %v and are %v; want new ones at %v", before, after, positions)
		}
	}
}
