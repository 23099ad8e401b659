package services_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/agedtest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// A limited user polls an aged and busy cluster with four key groups, in turn at a member and through a gateway.
func TestServicesCanBeFollowedWithViewAlone(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const timeout = 8 * time.Second
		c := clustertest.Start(t, clustertest.Options{Members: 2, Groups: 4, EventHistory: agedtest.EventHistory})
		node, space := c.Nodes[0], apitest.AwaitV3(t, c.Nodes[0])
		member := apitest.ServeMember(t, c, 0, httpapi.Config{Now: time.Now})
		other := apitest.ServeMember(t, c, 1, httpapi.Config{Now: time.Now})
		addresses := []string{member, apitest.ServeGatewayWith(t, gateway.Config{}, "http://"+other)}
		aged := agedtest.Start(t, agedtest.Options{URLs: []string{"http://" + member}})

		var view string
		var user []string
		expect := func(want string, wakes bool) {
			t.Helper()
			addresses[0], addresses[1] = addresses[1], addresses[0]
			begun := time.Now()
			last, got := apitest.ListBothAPIs(t, addresses[0], fmt.Sprintf("/web?wait=true&quorum=true&timeout=%v&view=%s", timeout, view), user...)
			if waited := time.Since(begun); got != want || wakes != (waited < timeout) {
				t.Errorf("with the view %q: got %q after %v, want %q", view, got, waited, want)
			}
			view = last.View
		}
		apitest.SetKey(t, node, "/services/web/a", "a:1")
		expect("v2:web/a", true) // the loop starts with an empty view
		expect("v2:web/a", false)
		apitest.SetKey(t, node, "/services/web/b", "b:1")
		expect("v2:web/a v2:web/b", true)
		apitest.Expect(t, member, "DELETE /v2/keys/services/web/a", "", 200, "")
		expect("v2:web/b", true)
		apitest.PutService(t, space, "/web/c", `{"address":"c:1"}`, 0)
		expect("v2:web/b v3:web/c", true)

		first, _ := apitest.ListBothAPIs(t, member, "/web")
		view = first.View
		expect("v2:web/b v3:web/c", false)

		// The change has left the event history.
		apitest.Expect(t, member, "DELETE /v2/keys/services/web/b", "", 200, "")
		aged.Pause()
		aged.Evict()
		expect("v3:web/c", true)

		// Earlier releases put no index into a view. Responses to waitIndex keep that form, which they understand.
		old, _ := apitest.ListBothAPIs(t, member, fmt.Sprintf("/web?wait=true&waitIndex=%d&view=%s", first.Index+1, first.View))
		if !regexp.MustCompile(`^\w+\.\w+$`).MatchString(old.View) {
			t.Errorf("the view after a poll with waitIndex is %q", old.View)
		}
		apitest.SetKey(t, node, "/services/web/d", "d:1")
		view = old.View
		expect("v3:web/c v2:web/d", true)

		// The view of a cluster that has been replaced.
		view = strings.Split(view, "-")[0] + "-999999999"
		expect("v3:web/c v2:web/d", true)

		apitest.AddUser(t, node, "app", "/services/web/*", "")
		apitest.EnableAuth(t, node)
		user = []string{apitest.Basic("app:pw")}
		expect("v3:web/c v2:web/d", true)
		expect("v3:web/c v2:web/d", false)
		apitest.SetKey(t, node, "/services/web/e", "e:1")
		expect("v3:web/c v2:web/d v2:web/e", true)
	})
}

func TestServicesPreferWaitIndexToView(t *testing.T) {
	t.Parallel()
	apitest.OnGroups(t, func(t *testing.T, b httpapi.Backend, address string) {
		const timeout = 8 * time.Second
		old, _ := listServices(t, address, "")
		apitest.SetKey(t, b, "/services/web/a", "a:1")
		now, _ := listServices(t, address, "")
		withoutIndex := strings.Split(now.View, "-")[0]
		for query, wakes := range map[string]bool{
			fmt.Sprintf("waitIndex=%d&view=%s", old.Index+1, now.View):     true,
			fmt.Sprintf("waitIndex=%d&view=%s", now.Index+1, old.View):     false,
			fmt.Sprintf("waitIndex=%d&view=%s", now.Index+1, withoutIndex): false,
			fmt.Sprintf("waitIndex=%d&view=", now.Index+1):                 false,
			"": false,
		} {
			begun := time.Now()
			listServices(t, address, fmt.Sprintf("wait=true&timeout=%v&%s", timeout, query))
			if waited := time.Since(begun); wakes != (waited < timeout) {
				t.Errorf("%s: the response came after %v", query, waited)
			}
		}
	})
}
