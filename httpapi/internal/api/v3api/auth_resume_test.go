package v3api_test

import (
	"bufio"
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/crypto/bcrypt"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3electionpb"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3lockpb"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// The watch of etcd's Go client lasts as long as the client has the right password. It waits on a global
// channel, which would stop a fake clock.
func TestWatchLastsWithTheRightPassword(t *testing.T) {
	t.Parallel()
	guest := visit(t, apitest.V3Node(t), httpapi.Config{})
	watch := func(user, password string) clientv3.WatchChan {
		client := apitest.NewEtcdClient(t, clientv3.Config{Endpoints: []string{guest.address}, Username: user, Password: password, Context: guest.Ctx})
		return client.Watch(guest.Ctx, "k")
	}
	expect := func(name string, events clientv3.WatchChan, value string) {
		t.Helper()
		r := <-events
		if got := len(r.Events) == 1 && string(r.Events[0].Kv.Value) == value; got != (value != "") || value == "" && len(r.Events) > 0 || guest.Ctx.Err() != nil {
			t.Fatalf("%s: got %v, %v; want the value %q", name, r.Events, r.Err(), value)
		}
	}
	right, wrong, nobody := watch("root", "pw"), watch("root", "guess"), watch("", "")

	root := guest.enable()
	root.set("k", "enabled")
	expect("after enabling", right, "enabled")
	expect("a wrong password", wrong, "")
	expect("no password", nobody, "")

	root.try(pb.Auth_UserChangePassword_FullMethodName, `name:"root" password:"pw"`, "OK")
	root.try(pb.KV_Range_FullMethodName, `key:"k"`, invalidToken)
	root = guest.logIn("root", "pw")
	root.set("k", "same")
	expect("after the same password", right, "same")

	root.try(pb.Auth_UserChangePassword_FullMethodName, `name:"root" password:"new"`, "OK")
	guest.logIn("root", "new").set("k", "secret")
	expect("after another password", right, "")
}

// etcd's Go client logs in and repeats a call that waits. A stream ends with a status on which programs open it again.
func TestWaitsOutlastEnablingAuth(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		guest := visit(t, apitest.V3Node(t), httpapi.Config{})
		client := apitest.NewEtcdClient(t, clientv3.Config{Endpoints: []string{guest.address}, Username: "root", Password: "pw", Context: guest.Ctx})
		locks, elections := v3lockpb.NewLockClient(client.ActiveConnection()), v3electionpb.NewElectionClient(client.ActiveConnection())
		guest.try(pb.Lease_LeaseGrant_FullMethodName, "ID:1 TTL:9000", "OK")
		guest.try(pb.Lease_LeaseGrant_FullMethodName, "ID:2 TTL:9000", "OK")
		guest.try(v3lockpb.Lock_Lock_FullMethodName, `name:"q/l" lease:1`, "OK")
		guest.try(v3electionpb.Election_Campaign_FullMethodName, `name:"q/e" lease:1`, "OK")
		waits := make(chan error, 2)
		go func() {
			waits <- apitest.ErrOf(locks.Lock(guest.Ctx, &v3lockpb.LockRequest{Name: []byte("q/l"), Lease: 2}))
		}()
		go func() {
			waits <- apitest.ErrOf(elections.Campaign(guest.Ctx, &v3electionpb.CampaignRequest{Name: []byte("q/e"), Lease: 2}))
		}()
		poll.Until(t, "both wait", func() bool {
			r, _ := guest.Range(guest.Ctx, &pb.RangeRequest{Key: []byte("q/"), RangeEnd: []byte("q0")})
			return r.GetCount() == 4
		})
		observe := func() v3electionpb.Election_ObserveClient {
			stream, err := elections.Observe(guest.Ctx, &v3electionpb.LeaderRequest{Name: []byte("q/e")})
			apitest.ExpectStatus(t, "observing", err, "OK")
			apitest.ExpectStatus(t, "the leader", apitest.ErrOf(stream.Recv()), "OK")
			return stream
		}
		observer := observe()

		root := guest.enable()
		root.try(pb.Lease_LeaseRevoke_FullMethodName, "ID:1", "OK")
		apitest.ExpectStatus(t, "a wait", <-waits, "OK")
		apitest.ExpectStatus(t, "the other", <-waits, "OK")
		apitest.ExpectStatus(t, "the observer", apitest.ErrOf(observer.Recv()), "Unavailable etcdserver: auth was enabled")
		observe()
		guest.try(v3electionpb.Election_Observe_FullMethodName, `name:"q/e"`, userEmpty)
	})
}

// laggingNode is a real member that has not applied the latest changes of v3's users, until it reads from a quorum.
type laggingNode struct {
	*cluster.Node
	old atomic.Pointer[v3auth.Table]
}

func (n *laggingNode) AuthTables(ctx context.Context) (*v2auth.Table, *v3auth.Table, error) {
	v2, v3, err := n.Node.AuthTables(ctx)
	if old := n.old.Load(); old != nil {
		v3 = old
	}
	return v2, v3, err
}

func (n *laggingNode) CurrentMembers(ctx context.Context) ([]cluster.Member, error) {
	n.old.Store(nil)
	return n.Node.CurrentMembers(ctx)
}

// A client learns of a change from the first member that applies it, and may log in at any other.
func TestLoginAtALaggingMember(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		lagging := &laggingNode{Node: apitest.V3Node(t)}
		ahead, behind := visit(t, lagging.Node, httpapi.Config{}), visit(t, lagging, httpapi.Config{})
		lag := func() {
			table, _ := lagging.LocalFlatAuth()
			lagging.old.Store(table)
		}
		lag()
		root := ahead.enable()
		behind.logIn("root", "pw")
		lag()
		root.addUser("new")
		behind.logIn("new", "pw")
		lag()
		if behind.logIn("new", "pw"); lagging.old.Load() == nil {
			t.Error("the login of a known user has waited for the member to catch up")
		}
	})
}

func TestV2KeepsTheSamePassword(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := apitest.StartTwoAPIs(t)
		m.SetAuth(true, false)
		guest := visit(t, m, httpapi.Config{})
		setPassword := func(password string) {
			apitest.Expect(t, guest.address, "PUT /v2/auth/users/root", `{"user":"root","password":"`+password+`"}`, 200, "", apitest.Basic("root:pw"))
		}
		name, value, _ := strings.Cut(apitest.Basic("root:pw"), ": ")
		events := bufio.NewReader(apitest.NewProxyClient(t, "http://"+guest.address, 1).Open("GET /v2/keys/k?wait=true&stream=true", nil, name, value).Body)
		root := guest.logIn("root", "pw")

		setPassword("pw")
		root.try(pb.Auth_UserList_FullMethodName, "", "OK")
		apitest.Expect(t, guest.address, "PUT /v2/keys/k?value=same", "", 201, "", apitest.Basic("root:pw"))
		if event, err := events.ReadString('\n'); !strings.Contains(event, "same") {
			t.Fatalf("after the same password: %q, %v", event, err)
		}

		setPassword("new")
		root.try(pb.Auth_UserList_FullMethodName, "", invalidToken)
		apitest.Expect(t, guest.address, "PUT /v2/keys/k?value=secret", "", 200, "", apitest.Basic("root:new"))
		if event, _ := events.ReadString('\n'); event != "" {
			t.Errorf("after another password: %q", event)
		}
	})
}

// etcd takes such passwords, so imported hashes may be of them.
func TestPasswordWithAZeroByte(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := apitest.StartTwoAPIs(t)
		guest := visit(t, m, httpapi.Config{})
		for i, password := range []string{"a\x00b", "a\x00", "\x00a"} {
			user := fmt.Sprint("imported", i)
			hash, _ := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
			apitest.ChangeAuth(t, m, v2auth.Command{Op: v2auth.OpCreateUser, Name: user, Hash: string(hash), GrantRoles: []string{v2auth.Root}})
			m.ChangeV3(v3auth.Command{Op: v3auth.OpAddUser, User: user, Hash: string(hash)})

			m.SetAuth(true, false)
			apitest.Expect(t, guest.address, "GET /v2/auth/users", "", 200, "", apitest.Basic(user+":"+password))
			guest.logIn(user, password).try(pb.Auth_UserList_FullMethodName, "", "OK")
			m.SetAuth(true, true)
			guest.logIn(user, password)
			guest.try(pb.Auth_Authenticate_FullMethodName, `name:"`+user+`" password:"a"`, loginFailed)
		}
	})
}
