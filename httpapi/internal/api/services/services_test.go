package services_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/service"
)

// listServices returns a listing, and its names, instances and skipped keys as one line.
func listServices(t *testing.T, address, query string, headers ...string) (l service.Listing, line string) {
	t.Helper()
	resp, body := apitest.Request(t, address, "GET", "/v2/services?"+query, "", headers...)
	if err := json.Unmarshal([]byte(body), &l); err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s %s, %v", query, resp.Status, body, err)
	}
	return l, summarizeServices(l)
}

func summarizeServices(l service.Listing) string {
	var words []string
	for _, s := range l.Services {
		words = append(words, s.Name+":")
		for _, in := range s.Instances {
			words = append(words, in.ID)
		}
	}
	for _, s := range l.Skipped {
		words = append(words, "!"+s.Key)
	}
	return strings.Join(words, " ")
}

func TestServices(t *testing.T) {
	t.Parallel()
	c := clustertest.Prepare(t, clustertest.Options{})
	c.Config(0).MaxClusterVersion = 1 // without v3, so that no response names an API
	c.Restart(0)
	m := c.Nodes[0]
	address := apitest.Serve(t, m, httpapi.Config{})
	if _, body := apitest.Request(t, address, "GET", "/v2/services?format=prometheus", ""); body != "[]\n" {
		t.Errorf("targets without /services: %s", body)
	}
	for _, entry := range [][2]string{
		{"web/a", `{"address":"[::1]:80","weight":0,"tags":["x","y"],"meta":{"git.ref-name":"v1"}}`},
		{"web/b", `{"address":"b","tags":["x"]}`},
		{"web/bad", `{"weight":256}`},
		{"web/dir/deep", "c:1"},
		{"web/huge", strings.Repeat("a", 1<<19)},
		{"web/_hidden", "d:1"},
		{"web-2/socket", "/run/a.sock"},
		{"_hidden/a", "e:1"},
		{"value", "f:1"},
	} {
		apitest.SetKey(t, m, "/services/"+entry[0], entry[1])
	}
	const skipped = " !/services/value !/services/web/bad !/services/web/dir !/services/web/huge"
	for query, want := range map[string]string{"": "web: a b web-2: socket", "tag=X": "web: a b", "tag=x&tag=y": "web: a"} {
		if _, got := listServices(t, address, query); got != want+skipped {
			t.Errorf("?%s: %s, want %s", query, got, want+skipped)
		}
	}
	for target, want := range map[string]string{
		"/web/?tag=y": `"name":"web","instances":[{"id":"a","address":"[::1]:80","host":"::1","port":80,"weight":0,"tags":["x","y"],`,
		"/web?tag=z":  `"name":"web","instances":[],"skipped":[{"key":"/services/web/bad","reason":"the weight 256 is not`,
		"/none":       `"name":"none","instances":[],"skipped":[]}`,
		"/value":      `"instances":[],"skipped":[{"key":"/services/value",`,

		"/web-2?format=prometheus": "[]\n",
		"?format=prometheus": `[{"targets":["[::1]:80"],"labels":{"__meta_witan_address":"[::1]:80","__meta_witan_id":"a",` +
			`"__meta_witan_meta_git_ref_name":"v1","__meta_witan_service":"web","__meta_witan_tags":",x,y,","__meta_witan_weight":"0"}},{"targets":["b"],`,

		"/_hidden": "not the name of a service", "/web/a/b": "have no slash", "/../keys/services": "have no slash",
		"?tag=": `"errorCode":209`, "?atTime=10m": "only the present", "?format=xml": "json or prometheus", "?waitIndex=x": `"errorCode":203`, "?wait=true&timeout=-1s": "a duration",
		"?maxStale=soon": `\"maxStale\": use a duration`,
		"?" + strings.Repeat("tag=a&", service.MaxTags+1): "at most 32",
	} {
		if _, body := apitest.Request(t, address, "GET", "/v2/services"+target, ""); !strings.Contains(body, want) {
			t.Errorf("%s: %s, want %s", target, body, want)
		}
	}
	// The path of a list may be unclean, even if it then looks like that of an instance.
	for unclean, clean := range map[string]string{"//web//": "/web", "/./web": "/web", "/db/../web": "/web", "/web%2F": "/web", "/web/..": "", "/": ""} {
		_, want := apitest.Request(t, address, "GET", "/v2/services"+clean, "")
		if _, got := apitest.SendJSON(t, "GET", "http://"+address+"/v2/services"+unclean, ""); got != want {
			t.Errorf("%s: %s, want %s", unclean, got, want)
		}
	}
}

func TestServicesLongPollAndPermissions(t *testing.T) {
	t.Parallel()
	apitest.OnGroups(t, func(t *testing.T, b httpapi.Backend, address string) {
		user := apitest.Basic("app:pw")
		apitest.AddUser(t, b, "app", "/services/web/*", "")
		apitest.SetKey(t, b, "/services/db/a", "db:1")
		apitest.EnableAuth(t, b)
		for _, target := range []string{"/v2/services/db", "/v2/services/db?wait=true", "/v2/services/none"} {
			if resp, _ := apitest.Request(t, address, "GET", target, "", user); resp.StatusCode != http.StatusUnauthorized {
				t.Errorf("%s: %s", target, resp.Status)
			}
		}
		last, _ := listServices(t, address, "", user)
		// expectAfter makes changes while a long poll begins or waits; the result must be the same.
		expectAfter := func(want string, change func()) {
			t.Helper()
			c := apitest.OpenConn(t, address)
			fmt.Fprintf(c, "GET /v2/services?wait=true&waitIndex=%d&view=%s HTTP/1.0\r\n%s\r\n\r\n", last.Index+1, last.View, user)
			change()
			resp, err := http.ReadResponse(c.Reader, nil)
			if last = (service.Listing{}); err == nil {
				err = json.NewDecoder(resp.Body).Decode(&last)
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := fmt.Sprint(resp.StatusCode, " ", summarizeServices(last)); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		expectAfter("200 web: a", func() { apitest.SetKey(t, b, "/services/web/a", "a:1") })
		expectAfter("200 web: a b", func() {
			for _, form := range []string{"refresh=true&ttl=600", "ttl=600&value=" + url.QueryEscape("a:1")} { // heartbeats
				apitest.Request(t, address, "PUT", "/v2/keys/services/web/a", form, apitest.Basic("root:pw"))
			}
			apitest.SetKey(t, b, "/services/db/b", "not readable")
			apitest.SetKey(t, b, "/services/web/_hidden", "")
			apitest.AddUser(t, b, "other", "/*", "")
			apitest.SetKey(t, b, "/services/web/b", "b:1")
		})
		if l, got := listServices(t, address, "wait=true&timeout=1ms", user); got != "web: a b" || l.Services[0].Instances[0].TTL == 0 {
			t.Errorf("after the timeout: %+v", l)
		}
		db := v2auth.Permissions{Read: []string{"/services/db/*"}}
		expectAfter("200 db: a b web: a b", func() { apitest.ChangeAuth(t, b, v2auth.Command{Op: v2auth.OpUpdateRole, Name: "app", Grant: db}) })
		expectAfter("200 ", func() {
			apitest.Request(t, address, "DELETE", "/v2/keys/services?recursive=true", "", apitest.Basic("root:pw"))
		})
		expectAfter("401 ", func() { apitest.ChangeAuth(t, b, v2auth.Command{Op: v2auth.OpDeleteRole, Name: "app"}) })
	})
}

func TestServicesPartialList(t *testing.T) {
	t.Parallel()
	apitest.OnGroups(t, func(t *testing.T, b httpapi.Backend, address string) {
		apitest.SetKey(t, b, "/services/db/a", "db:1")
		last, _ := listServices(t, address, "")
		apitest.SetKey(t, b, "/services/web/a", "a:1")
		index, view := fmt.Sprint("&waitIndex=", last.Index+1), "&view="+last.View
		for query, want := range map[string]string{
			index + view:                 "true web: a",
			index + view + "&tag=canary": "true web:",
			index + view + "x":           "false db: a web: a",
			index:                        "false db: a web: a",
			view + "&timeout=1ms":        "false db: a web: a",
			view + "&timeout=1ms&waitIndex=999999999": "false db: a web: a",
		} {
			if l, got := listServices(t, address, "wait=true&partial=true"+query); fmt.Sprint(l.Partial, " ", got) != want {
				t.Errorf("%s: got %t %s, want %s", query, l.Partial, got, want)
			}
		}
		apitest.Expect(t, address, "GET /v2/services?wait=true&partial=true&format=prometheus"+index+view, "", http.StatusOK, "db:1")
		apitest.Expect(t, address, "GET /v2/services?partial=maybe", "", http.StatusBadRequest, "partial")
	})
}
