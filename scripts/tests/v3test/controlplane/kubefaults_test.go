package controlplane

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

// TestKubeFaults uses Kubernetes while the store's leader is killed, each member restarts, and one is replaced.
func TestKubeFaults(t *testing.T) {
	var logs logComparison
	onEtcdThenWitan(t, func(t *testing.T, binary string) {
		k := startKubernetes(t, binary, kubeOptions{nodes: 3, managers: 2, apiFlags: []string{
			"--event-ttl=20s",
			"--watch-cache-sizes=secrets#0", // so their pages and watches come straight from the store
		}})
		k.addWorkloads("configmaps", "secrets")
		failures := k.underLoad(func() { k.useThroughFaults(k.shell(t, "shop")) })
		t.Logf("writes that failed, as they may: %v", failures)
		k.awaitAPIServer()
		logs.check(t, binary, k.apiProcess.Log())
	})
}

// useThroughFaults gives the controllers work just before each fault, and uses kubectl while a member is down.
func (k *kubernetes) useThroughFaults(s *shell) {
	t := k.t
	s.openShop()
	oldVersion := s.retry("kubectl get deployment web -o jsonpath={.metadata.resourceVersion}")
	// On a slow machine, the controllers' own events have expired by now.
	const event = `{"apiVersion":"v1","kind":"Event","metadata":{"name":"opened"},"involvedObject":{"namespace":"shop"}}`
	s.retry("echo '" + event + "' | kubectl apply -f -")

	s.retry("kubectl set image deployment/web web=web:2")
	leader := k.leader(t)
	check(t, leader.Kill())
	s.awaitPods("web", "web:2", 3)
	k.awaitAPIServer()
	k.start(t, leader)

	oldHolder := k.killLeadingManager()
	for i, step := range []func(){s.applyOnServer, s.listInPages, s.watchWidget} {
		m := k.Members[i]
		check(t, m.Stop())
		step()
		k.awaitAPIServer()
		k.start(t, m)
		k.awaitProgress()
	}
	s.retry("kubectl scale deployment/web --replicas=5")
	s.awaitPods("web", "web:2", 5)
	if _, holder := k.leadingManager(); holder == oldHolder {
		t.Fatalf("%s was killed, but still holds the Lease", holder)
	}

	k.checkEncryption(s)
	s.await("kubectl get event --ignore-not-found -o name opened", "")
	k.awaitCompaction(t)
	k.await(func() error { // Events have no cache, so the store itself refuses
		_, err := k.server.get(t.Context(), "/api/v1/events?resourceVersionMatch=Exact&resourceVersion="+oldVersion)
		if !hasCode(err, http.StatusGone) {
			return errors.Join(fmt.Errorf("the compacted version %s is not gone", oldVersion), err)
		}
		return nil
	})

	s.retry("kubectl delete namespace shop --wait=false")
	k.replace(t, k.leader(t))
	s.await("kubectl get namespace shop --ignore-not-found -o name", "")
	k.awaitNoKeysOf("shop")
}

// leadingManager returns the controller manager that holds the Lease, and the identity under which it does.
func (k *kubernetes) leadingManager() (leader *launch.Child, holder string) {
	k.t.Helper()
	k.await(func() error {
		var lease struct {
			Spec struct{ HolderIdentity string }
		}
		path := "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-controller-manager"
		if err := call(k.t.Context(), k.server.client, http.MethodGet, k.server.url+path, nil, &lease); err != nil {
			return err
		}
		holder = lease.Spec.HolderIdentity
		for _, m := range k.managers {
			if strings.Contains(m.Log(), holder+" became leader") {
				leader = m
				return nil
			}
		}
		return fmt.Errorf("no running controller manager is %q", holder)
	})
	return leader, holder
}

// killLeadingManager checks that only one controller manager has led so far. It kills that one, and returns its identity.
func (k *kubernetes) killLeadingManager() (holder string) {
	k.t.Helper()
	leader, holder := k.leadingManager()
	k.managers = slices.DeleteFunc(k.managers, func(m *launch.Child) bool { return m == leader })
	for _, standby := range k.managers {
		if strings.Contains(standby.Log(), " became leader") {
			k.t.Fatal("two controller managers have led")
		}
	}
	leader.Stop(k.t, syscall.SIGKILL)
	return holder
}

// checkEncryption checks that kubectl can read the shop's password, and that a client of the store cannot.
func (k *kubernetes) checkEncryption(s *shell) {
	t := k.t
	t.Helper()
	s.checkPassword()
	stored := k.read("/registry/secrets/shop/database")
	if len(stored.Kvs) != 1 {
		t.Fatalf("the store has %d keys for the Secret", len(stored.Kvs))
	}
	value := stored.Kvs[0].Value
	if !bytes.HasPrefix(value, []byte(encryptedPrefix)) || bytes.Contains(value, []byte(shopPassword)) {
		t.Fatalf("the Secret is not encrypted: %q", value)
	}
}

// awaitNoKeysOf waits until the store has no object of a namespace.
func (k *kubernetes) awaitNoKeysOf(namespace string) {
	k.t.Helper()
	k.await(func() error { // an Event that was on its way during the deletion stays until it expires
		for _, kv := range k.read("/registry/", clientv3.WithPrefix(), clientv3.WithKeysOnly()).Kvs {
			if bytes.Contains(kv.Key, []byte("/"+namespace+"/")) {
				return fmt.Errorf("the store still has %s", kv.Key)
			}
		}
		return nil
	})
}

// read reads from the store, past the API server.
func (k *kubernetes) read(key string, options ...clientv3.OpOption) (response *clientv3.GetResponse) {
	k.t.Helper()
	ctx, client := servers.Context(k.t), k.client(k.t, servers.Endpoints(k.Cluster)...)
	defer client.Close()
	servers.Eventually(k.t, func() (err error) {
		response, err = client.Get(ctx, key, options...)
		return err
	})
	return response
}
