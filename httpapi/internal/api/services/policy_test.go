package services_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/v3kv"
)

// openAddress is the instance of web that anybody may write.
const openAddress = "open:1"

// fixture is two members, of which the first serves from the start. root has the password pw in both APIs.
type fixture struct {
	apitest.TwoAPIs
	cluster  *clustertest.Cluster
	space    v3kv.Space
	config   httpapi.Config
	members  []string
	warnings atomic.Int32
}

func start(t *testing.T, unprotected string) *fixture {
	c := clustertest.Start(t, clustertest.Options{Members: 2})
	f := &fixture{TwoAPIs: apitest.TwoAPIs{Node: c.Nodes[0], T: t}, cluster: c, space: apitest.AwaitV3(t, c.Nodes[0])}
	f.config = httpapi.Config{UnprotectedAPI: unprotected, Logger: zerolog.New(f)}
	apitest.AddUser(t, f, v2auth.Root, "", "")
	apitest.ChangeAuth(t, f, v2auth.Command{Op: v2auth.OpCreateRole, Name: v2auth.Guest, Grant: v2auth.Everything()})
	v2, _ := f.LocalAuth()
	f.ChangeV3(v3auth.Command{Op: v3auth.OpAddUser, User: v3auth.Root, Hash: v2.Users[v2auth.Root].Hash})
	f.ChangeV3(v3auth.Command{Op: v3auth.OpGrantRole, User: v3auth.Root, Role: v3auth.Root})
	f.SetAuth(unprotected != "v2", unprotected != "v3")
	f.serve(0)
	return f
}

func (f *fixture) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "left out of the services") {
		f.warnings.Add(1)
	}
	return len(line), nil
}

func (f *fixture) serve(member int) {
	f.members = append(f.members, apitest.ServeMember(f.T, f.cluster, member, f.config))
}

func (f *fixture) must(_ any, err error) {
	f.T.Helper()
	if err != nil {
		f.T.Fatal(err)
	}
}

func (f *fixture) put(key, value string, lease int64) {
	f.must(f.space.Put(f.T.Context(), &pb.PutRequest{Key: []byte(key), Value: []byte(value), Lease: lease}))
}

func (f *fixture) list(member, query string) string {
	_, body := apitest.Request(f.T, member, "GET", "/v2/services/web?quorum=true"+query, "", apitest.Basic("root:pw"))
	return body
}

// expect checks that all members serve the open instance, or say why not.
func (f *fixture) expect(when string, served bool) {
	f.T.Helper()
	time.Sleep(5 * time.Second)
	for _, member := range f.members {
		if body := f.list(member, ""); strings.Contains(body, openAddress) != served || strings.Contains(body, "keeps services in") == served {
			f.T.Fatalf("%s: %s", when, body)
		}
	}
}

// expectCause checks that a guest learns why its instance is left out, but not a name of the guarded API.
func (f *fixture) expectCause(cause, secret string) {
	f.T.Helper()
	for _, target := range []string{"/v2/services", "/v2/services/web/a"} {
		if _, body := apitest.Request(f.T, f.members[0], "GET", target, ""); !strings.Contains(body, cause) || strings.Contains(body, secret) {
			f.T.Errorf("%s: %s", target, body)
		}
	}
}

// expectWake checks that a change which protects the services ends a long poll.
func (f *fixture) expectWake(change func() error) {
	f.T.Helper()
	var l service.Listing
	f.must(nil, json.Unmarshal([]byte(f.list(f.members[1], "")), &l))
	begun, done := time.Now(), make(chan error, 1)
	time.AfterFunc(time.Second, func() { done <- change() })
	body := f.list(f.members[1], fmt.Sprintf("&wait=true&timeout=8s&waitIndex=%d&view=%s", l.Index+1, l.View))
	if f.must(nil, <-done); strings.Contains(body, openAddress) || time.Since(begun) >= 8*time.Second {
		f.T.Fatalf("after %v: %s", time.Since(begun), body)
	}
}

func TestOpenV2CountsUntilV3KeepsServices(t *testing.T) {
	t.Parallel()
	for name, unprotected := range map[string]string{"flag": "v2", "guest": ""} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				f := start(t, unprotected)
				const register = "PUT /v2/services/web/a?ttl=3600"
				apitest.Expect(t, f.members[0], register, openAddress, http.StatusCreated, `/a"}`)
				f.put("/services/web/timeout", "30s", 0)
				f.ChangeV3(v3auth.Command{Op: v3auth.OpAddRole, Role: "app"})
				f.ChangeV3(v3auth.Command{Op: v3auth.OpGrantPermission, Role: "app",
					Permission: v3auth.Permission{Key: []byte("/services/"), RangeEnd: []byte("/services0"), Read: true}})
				f.GrantV3("/", "0")
				f.GrantV3("/services/web/config/", "/services/web/config0")
				if f.expect("with settings and readers in v3", true); f.warnings.Load() != 0 {
					t.Error("a warning, although nothing is left out")
				}

				f.GrantV3("/services/db/", "/services/db0")
				f.expect("with a role that registers", false)
				f.expectCause("a v3 role", `"app`)
				if _, body := apitest.Request(t, f.members[0], "PUT", register[len("PUT "):], openAddress); !strings.Contains(body, "keeps services in v3") {
					t.Errorf("a registration gets %s", body)
				}
				f.ChangeV3(v3auth.Command{Op: v3auth.OpDeleteRole, Role: "app"})
				f.expect("without that role", true)

				f.must(f.space.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: 1, TTL: 3}))
				f.put("/services/db/a", "db1", 1)
				time.Sleep(10 * time.Second)
				f.serve(1) // a server that has never seen the instance
				f.expect("after an instance that nobody has listed", false)
				f.ChangeV3(v3auth.Command{Op: v3auth.OpDeleteRole, Role: "witan-services"})
				f.expect("without the marker", true)

				f.expectWake(func() error {
					_, err := f.space.Put(t.Context(), &pb.PutRequest{Key: []byte("/services/db/a"), Value: []byte("db1:1")})
					return err
				})
				f.expect("with an instance", false)
				f.expectCause("a v3 key", "/services/db/a")
				f.put("/services/cache/image", "redis:7", 0)
				f.expect("with a setting that looks like a second instance", false)
				f.must(f.space.DeleteRange(t.Context(), &pb.DeleteRangeRequest{Key: []byte("/services/cache/image")}, nil))
				f.expect("without that setting", false)
				f.put("/services/db/a", "off", 0)
				f.expect("after keys that had no lease", true)

				f.must(f.space.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: 2, TTL: 600}))
				f.put("/services/db/a", "db1:1", 0)
				f.put("/services/db/b", "db2", 2)
				f.expect("with a lease behind a key without one", false)
				f.ChangeV3(v3auth.Command{Op: v3auth.OpDeleteRole, Role: "witan-services"})
				f.expect("with an instance from before", false)
				f.expectCause("witanctl v3 role delete witan-services", "/services/db")
				if got := int(f.warnings.Load()); got != len(f.members) {
					t.Errorf("%d servers have logged %d warnings", len(f.members), got)
				}
			})
		})
	}
}

func TestOpenV3CountsUntilV2KeepsServices(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		f := start(t, "v3")
		f.serve(1)
		do := func(op store.Op, key string) error {
			_, err := f.Do(t.Context(), store.Command{Op: op, Key: store.ParseKey(key), Recursive: op == store.OpDelete}, 0)
			return err
		}
		f.put("/services/web/a", `{"address":"`+openAddress+`"}`, 0)
		apitest.AddUser(t, f, "dns", "/services/*", "")
		f.expect("with a reader in v2", true)
		f.expectWake(func() error { return do(store.OpSet, "/services/db/db1:1") })
		f.must(nil, do(store.OpDelete, "/services/db/db1:1"))
		f.expect("with an empty directory", false)
		if body := f.list(f.members[0], ""); !strings.Contains(body, `the v2 directory \"/services/db\"`) {
			t.Errorf("root gets %s", body)
		}
		f.must(nil, do(store.OpDelete, "/services/db"))
		f.expect("without the directory", true)
		apitest.AddUser(t, f, "app", "", "/services/db/*")
		if f.expect("with a role that registers", false); int(f.warnings.Load()) != len(f.members) {
			t.Errorf("%d warnings", f.warnings.Load())
		}
	})
}
