package nameserver_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi/internal/api/nameserver"
	"github.com/witan-kv/witan/httpapi/internal/api/services"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// After random writes in both APIs, a member reads only the services that they name, and has the zone of all.
func TestMemberReadsWhatHasChanged(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		node := clustertest.Start(t, clustertest.Options{Members: 1, Groups: groups}).Nodes[0]
		space, guard := apitest.AwaitV3(t, node), access.New(access.Config{Users: node})
		r := rand.New(rand.NewPCG(1, 2))
		oneOf := func(all ...string) string { return all[r.IntN(len(all))] }
		write := func() (name string) { // "" if all services may change
			name = oneOf("web", "Web", "web-2", "db", "x.web", "_hidden")
			key := "/services/" + name + oneOf("/a", "/a", "/b", "/b", "/c/d", "/_e", "")
			if r.IntN(30) == 0 {
				name, key = "", "/services"
			}
			var err error
			switch r.IntN(6) {
			case 0, 1:
				_, err = node.Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey(key), Value: nameserver.RandomValue(r)}, 0)
			case 2:
				_, err = node.Do(t.Context(), store.Command{Op: store.OpDelete, Key: store.ParseKey(key), Recursive: true}, 0)
			case 3, 4:
				_, err = space.Put(t.Context(), &pb.PutRequest{Key: []byte(key), Value: []byte(nameserver.RandomValue(r))})
			case 5:
				d := &pb.DeleteRangeRequest{Key: []byte(key)}
				if r.IntN(2) == 0 {
					d.Key, d.RangeEnd = keyrange.Prefix(key + "/").Request()
				}
				_, err = space.DeleteRange(t.Context(), d, nil)
			}
			if err != nil && !errors.As(err, new(*store.Error)) {
				t.Fatal(err)
			}
			return name
		}

		policy := services.NewPolicy(node, guard)
		source, update, written := nameserver.NewMemberSource(policy, guard, ""), nameserver.Updated(), []string{""}
		for step := range 200 {
			s, err := source.Next(t.Context(), time.Millisecond)
			all, errAll := services.Read(t.Context(), node, services.Query{Rights: policy.RightsOf(t.Context(), guard.LastKnownGrant(""))})
			if err := errors.Join(err, errAll); err != nil || len(all.APIs) != 2 {
				t.Fatal(err, all.APIs)
			}
			if got, want := update(s), nameserver.Updated()(nameserver.Snapshot{Listing: all}); got != want {
				t.Fatalf("step %d: got\n%s\nwant\n%s", step, got, want)
			}
			for _, one := range s.Services {
				if !slices.Contains(written, "") && (!s.Partial || !slices.Contains(written, one.Name)) {
					t.Fatalf("step %d: %s was read after writes to %q", step, one.Name, written)
				}
			}
			written = []string{write(), write()}
		}
	})
}
