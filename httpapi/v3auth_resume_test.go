package httpapi_test

import (
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
)

// The watch of etcd's Go client lasts as long as the client has the right password.
func TestWatchLastsWithTheRightPassword(t *testing.T) {
	t.Parallel()
	guest := visit(t, clustertest.Start(t, clustertest.Options{}).Nodes[0], httpapi.Config{})
	watch := func(user, password string) clientv3.WatchChan {
		client, err := clientv3.New(clientv3.Config{
			Endpoints: []string{guest.address}, Username: user, Password: password, Context: guest.ctx, Logger: zap.NewNop(),
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = client.Close() })
		return client.Watch(guest.ctx, "k")
	}
	expect := func(name string, events clientv3.WatchChan, value string) {
		t.Helper()
		r := <-events
		if got := len(r.Events) == 1 && string(r.Events[0].Kv.Value) == value; got != (value != "") || value == "" && len(r.Events) > 0 || guest.ctx.Err() != nil {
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
