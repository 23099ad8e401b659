package v2api_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestPutSettings(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{Groups: 2}, httpapi.Config{})
		s.Address = apitest.ServeGatewayWith(t, gateway.Config{}, "http://"+s.Address)
		const document = `{"db":{"host":"a","v":1.10},"db/on":true,"l":[null],"empty":{},"_h":"x"}`
		plan := s.Settings("PUT", "/shop?dryRun=true", document, 200, `{"key":"/shop/db/host","action":"add","new":{"value":"a"}}`)
		s.Settings("PUT", "/shop?view="+plan.View, document, 200, `"dryRun":false`)
		s.Settings("PUT", "/shop?view="+plan.View, document, 412, `"errorCode":101`)
		s.Settings("PUT", "/shop", "\ufeff"+document, 200, `"index":0,`)
		s.Settings("GET", "/shop?hidden=true", "", 200, `{"_h":"x","db/host":"a","db/on":"true","db/v":"1.10","l/0":""}`)

		s.Write("/shop/db/binary=\xff")
		s.Expect("PUT /v2/keys/shop/brief?ttl=60", 201, "")
		read := s.Settings("GET", "/shop", "", 200, "")
		s.Settings("PUT", "/shop?prune=true&view="+read.View, string(read.Values), 200, `"changes":[]`)
		s.Settings("PUT", "/shop?view="+read.View, `{"_h":"y"}`, 200, `"old":{"value":"x"},"new":{"value":"y"}`)
		s.Settings("PUT", "/shop", s.Expect("GET /v2/settings/shop", 200, ""), 400, "send only its")
		s.Expect("POST /v2/undo/shop?index=0", 400, "has written nothing")
		s.Settings("PUT", "/shop", `{"l":1}`, 409, "prune=true")
		s.Settings("PUT", "/shop", `{"db/host/x":1}`, 409, "prune=true")
		s.Settings("PUT", "/shop?prune=true", `{"db":1}`, 409, "binary keys")
		s.Settings("PUT", "/shop/db/host", `{"x":1}`, 400, `"errorCode":104`)
		s.Settings("PUT", "/shop?prune=true&hidden=true", `{"l":1}`, 200, `"/shop/_h","action":"remove"`)
		s.Settings("GET", "/shop", "", 200, `{"l":"1"},"base64"`)

		before := s.Tree()
		for body, cause := range map[string]string{
			``: "empty", `[1]`: "not an object", `{"a":`: "end of input", `a: 1`: "not JSON", `{}{}`: "more than one",
			`{"a":1,"a":1}`: "twice", `{"a":{},"a":{}}`: "twice", `{"a/b":1,"a":{"b":2}}`: "twice", `{"a/b":{},"a/b":{}}`: "twice",
			`{"a":1,"a/b":2}`: "also have a value", `{"../x":1}`: "not a valid name", `{"":1}`: "not a valid name", `{"a":"\ud800"}`: "not Unicode",
			strings.Repeat(`{"a":`, 20_000): "nested too deeply",
		} {
			s.Settings("PUT", "/shop?prune=true", body, 400, cause)
		}
		for _, target := range []string{"/?prune=true", "/shop?view=", "/shop?dryrun=true", "/shop?wait=true"} {
			s.Settings("PUT", target, "{}", 400, `"errorCode":209`)
		}
		for _, list := range []string{strings.Repeat("1,", 1000), strings.Repeat("1,", 10_000), strings.Repeat(`"`+strings.Repeat("x", 600_000)+`",`, 2)} {
			s.Settings("PUT", "/big?dryRun=true", `{"a":[`+list+`1]}`, 413, "witanctl load")
		}
		s.ExpectTree(before)
	})
}

func TestPutSettingsReplacesLists(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		s.Settings("PUT", "/d", `{"users":[{"name":"ann","admin":true,"tags":[]},{"name":"bob"}],"allow":["a"]}`, 200, "")
		s.Write("/d/users/0/key=\xff", "/d/users/note=stays", "/d/allow/10=b")
		before := s.Tree()
		put := s.Settings("PUT", "/d", `{"users":[{"name":"bob"}],"allow":[]}`, 200, "")
		s.ExpectTree(map[string]string{
			"/d": "/", "/d/allow": "/", "/d/users": "/", "/d/users/0": "/", "/d/users/0/name": "bob", "/d/users/note": "stays",
		})
		s.Expect("POST /v2/undo/d?index="+put.Index.String(), 200, `"complete":true`)
		s.ExpectTree(before)

		// Names that only look like positions are merged, and null is a value.
		s.Settings("PUT", "/d", `{"users":{"1":{"name":"bob"}},"allow/0":"a"}`, 200, `"changes":[]`)
		s.Settings("PUT", "/d", `{"allow":null}`, 409, "prune=true")

		// A field that another client adds to an item keeps the batch from removing that item.
		s.Interfere("/d/users/1/admin=true")
		s.Settings("PUT", "/d", `{"users":[]}`, 200, `"/d/users/1/admin","action":"remove"`)
	})
}

func TestPutSettingsReportsChangedNames(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		const document = `{"o":{"/api/":{"on":1},"a/b":1},"/top":1,"/\"":1,"db/host":1}`
		const renamed = `"renamed":[{"name":"/api/","key":"/d/o/api"},` +
			`{"name":"/top","key":"/d/top"},{"name":"/\"","key":"/d/\""}]`
		for _, target := range []string{"/d?dryRun=true", "/d", "/d"} { // the last has nothing to write
			s.Settings("PUT", target, document, 200, renamed)
		}
		s.Settings("PUT", "/d", document, 200, "raw=true")
		s.Settings("PUT", "/d", `{"db/host":1}`, 200, `"changes":[]}`)
		for _, name := range []string{"https://a.example", "//a", "a//"} {
			s.Settings("PUT", "/d", `{"new":"https://a.example","o":{"`+name+`":1}}`, 400, "rename it, or store the file as one value")
		}
		s.Settings("PUT", "/d", `{"new":"https://a.example"}`, 200, `"key":"/d/new","action":"add"`)
	})
}

func TestPutSettingsSparesLocks(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		for _, dir := range []string{"/locks", "/elections"} {
			var holder struct{ ID string }
			_, granted := apitest.Request(t, s.Address, "POST", "/v2"+dir+"/0?ttl=600", "me")
			if err := json.Unmarshal([]byte(granted), &holder); err != nil || holder.ID == "" {
				t.Fatalf("%s: %v", granted, err)
			}
			key := dir + "/0/" + holder.ID
			s.Expect("PUT /v2/keys"+dir+"/0/brief?ttl=600", 201, "")
			s.Write(dir + "/copy/" + holder.ID + "=permanent")
			s.Settings("PUT", dir, `{"rate":1}`, 200, `"new":{"value":"1"}}]}`)
			view := s.Settings("PUT", dir+"?prune=true&dryRun=true", `{}`, 200, `"spared":["`+key+`"]`).View
			s.Settings("PUT", dir+"?prune=true&view="+view, `{}`, 200, `"spared":["`+key+`"]`)
			s.Settings("PUT", dir, `{"0/`+holder.ID+`":"stale"}`, 200, `"spared":["`+key+`"]`)
			s.Settings("GET", dir, "", 200, `"values":{"0/`+holder.ID+`":"me"}`)
			s.Settings("PUT", dir+"?prune=true", `{"0":1}`, 409, "lock or an election")
			s.Settings("PUT", dir, `{"0":1}`, 409, "lock or an election")

			// The same holds for a lock in the place of a list item.
			s.Expect("PUT /v2/keys/d/list/0/"+holder.ID+"?ttl=600", 201, "")
			s.Settings("PUT", "/d", `{"list":[]}`, 200, `"/d/list/0/`+holder.ID+`"`)
			s.Expect("GET /v2/keys/d/list/0/"+holder.ID, 200, "")
		}
	})
}

func TestPutSettingsAdvisesOnlyWhatWorks(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const limit = 1000
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{MaxValueBytes: limit, MaxBatchBytes: 2 * limit})
		s.Write("/d/plain/k=1", "/d/secret/_k=1")
		long := strings.Repeat("x", 3*limit)
		for body, want := range map[string]string{
			`{"routes":{"/":"home"}}`:    "raw=true",
			`{"":1}`:                     "raw=true",
			`{"api":1,"/api/":2}`:        "raw=true",
			`{"a":1,"a/b":2}`:            "raw=true",
			`{"a":`:                      "raw=true",
			`[{"/":1}]`:                  "raw=true",
			`a: 1`:                       "witanctl load, raw=true",
			"\xff\xfe{\x00}\x00":         "raw=true",
			``:                           "",
			`{"/":"` + long + `"}`:       "",
			`{"a":"` + long + `"}`:       "",
			`{"plain":1}`:                "prune=true",
			`{"secret":1}`:               "",
			`{"plain":1,"secret":1}`:     "",
			`{"plain/k/x":1,"secret":1}`: "",
		} {
			resp, got := apitest.Request(t, s.Address, "PUT", "/v2/settings/d", body)
			for _, advice := range []string{"raw=true", "prune=true", "witanctl load"} {
				if resp.StatusCode < 400 || strings.Contains(got, advice) != strings.Contains(want, advice) {
					t.Errorf("%.40q: %s, want the advice %q", body, got, want)
					break
				}
			}
			switch want {
			case "raw=true":
				if resp, got := apitest.Request(t, s.Address, "PUT", "/v2/keys/file?raw=true", body); resp.StatusCode >= 300 {
					t.Errorf("%q as a file: %s", body, got)
				}
			case "prune=true":
				s.Settings("PUT", "/d?prune=true&dryRun=true", body, 200, "")
			}
		}
		s.Settings("PUT", "/d", "\xff\xfe{\x00}\x00", 400, "UTF-16")
	})
}

func TestPutSettingsMeetsOtherWriters(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		for other, status := range map[string]int{"/d/a=other": 412, "/d/b=other": 412, "-/d/b": 412, "/d/new=other": 412, "/d/b=0": 200, "/d/_h=other": 200} {
			view := s.Settings("PUT", "/d?prune=true", `{"a":0,"b":0,"_h":0}`, 200, "").View
			s.Interfere(other)
			s.Settings("PUT", "/d?view="+view, `{"a":1,"new":1}`, status, "")
			if written := s.Tree()["/d/a"] == "1"; written != (status == 200) {
				t.Errorf("after %s, the keys are %v", other, s.Tree())
			}
		}

		// Without a view, the whole document wins.
		s.Write("/d/b=0")
		s.Interfere("/d/b=other")
		s.Settings("PUT", "/d", `{"a":2,"b":0}`, 200, "")
		s.Settings("GET", "/d", "", 200, `"a":"2","b":"0"`)

		s.BeforeWrite = func() error {
			s.Write("/d/a=again")
			return nil
		}
		s.Settings("PUT", "/d", `{"a":3}`, 409, "repeat the request")
		s.BeforeWrite = func() error { return cluster.ErrTimeout }
		s.Settings("PUT", "/d", `{"a":3}`, 500, "") // a 503 would claim that nothing was written
	})
}

func TestRandomSettingsHaveTheirViewAndCanBeUndone(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		random := rand.New(rand.NewPCG(1, 2))
		var object func(depth int) map[string]any
		object = func(depth int) map[string]any {
			fields := map[string]any{}
			for range random.IntN(5) {
				name := []string{"a", "a-b", "a b", "10", "9", "é", "_h"}[random.IntN(7)]
				fields[name] = random.IntN(2)
				if random.IntN(3) < depth {
					fields[name] = object(depth - 1)
				}
			}
			return fields
		}
		s.Write("/d/round=")
		for round := range 60 {
			document := object(2)
			document["round"] = round
			body, _ := json.Marshal(document)
			before := s.Tree()
			put := s.Settings("PUT", "/d?prune=true&hidden=true", string(body), 200, "")
			s.Settings("GET", "/d?hidden=true", "", 200, put.View)
			s.Settings("PUT", "/d", string(body), 200, s.Settings("GET", "/d", "", 200, "").View+`","changes":[]`)
			if round%2 == 0 {
				s.Expect("POST /v2/undo/d?index="+put.Index.String(), 200, `"complete":true`)
				s.ExpectTree(before)
			}
			s.Settings("PUT", fmt.Sprintf("/new%d?hidden=true", round), string(body), 200, put.View)
		}
	})
}

func TestPutSettingsPermissions(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "audit.log")
		trail, err := audit.Open(file, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		defer trail.Close()
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{Audit: trail})
		s.Write("/drop/secret=1", "/doc/k=1")
		apitest.AddUser(t, s, "ann", "/app/* /doc/*", "/app/* /drop/* /doc/own")
		apitest.EnableAuth(t, s)
		ann := apitest.Basic("ann:pw")
		before := s.Tree()
		s.Settings("PUT", "/drop?dryRun=true&prune=true", `{}`, 401, "read /drop/*", ann)
		s.Settings("PUT", "/doc?dryRun=true", `{"k":2}`, 401, "write /doc/k", ann)
		s.Settings("PUT", "/doc?prune=true", `{"own":1}`, 401, "write /doc/k", ann)
		s.ExpectTree(before)
		s.Settings("PUT", "/doc", `{"k":1,"own":1}`, 200, "", ann)
		s.Settings("PUT", "/app", `{"db":{"host":1}}`, 200, "", ann)
		s.Expect("GET /v2/changes/app", 200, `"user":"ann"`, ann)
		poll.Until(t, "the audit log has the write", func() bool {
			text, _ := os.ReadFile(file)
			return strings.Contains(string(text), `"keys":["/doc/own"]`) && strings.Contains(string(text), `"op":"settings"`)
		})
	})
}
