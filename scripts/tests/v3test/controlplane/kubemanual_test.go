package controlplane

import (
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// The tests in this file run the commands of the manual. As the control, etcd's tools do the same for etcd.
var (
	restoreWithEtcd = strings.NewReplacer("witan restore", "etcdutl snapshot restore --bump-revision 1000000000 --mark-compacted")
	backUpWithEtcd  = strings.NewReplacer("witanctl", "etcdctl", " backup ", " snapshot save ")
	exportWithEtcd  = "cp /var/lib/etcd/member/snap/db for-etcd.db"
)

// TestKubeMigration follows "Kubernetes" of docs/migrate.md, from etcd to witan and back.
func TestKubeMigration(t *testing.T) {
	var logs logComparison
	onEtcdThenWitan(t, func(t *testing.T, binary string) {
		there := manualBlocks(t, "migrate.md", "Move Kubernetes to witan", 2)
		back := manualBlocks(t, "migrate.md", "Move Kubernetes back to etcd", 2)
		save, restore, export, restoreBack := there[0], there[1], back[0], back[1]
		if binary == etcdBinary() {
			restore, export = restoreWithEtcd.Replace(restore), exportWithEtcd
			restoreBack = strings.Replace(restoreBack, "snapshot restore", "snapshot restore --skip-hash-check --bump-revision 1000000 --mark-compacted", 1)
		}
		k := startKubernetes(t, etcdBinary(), kubeOptions{nodes: 3, managers: 1})
		k.addWorkloads("configmaps", "events")
		s := k.shell(t, "shop")
		s.openShop()
		k.checkWorks(s, "web:2")

		k.withoutAPIServer(func() {
			before := k.stored(t)
			k.runOn(s, save, k.Members[0])
			k.stopLeaderLast(t)
			k.runOn(s, restore, k.Members...)
			k.install(t, binary)
			k.start(t, k.Members...)
			check(t, compare("the new store", k.stored(t), before))
		})
		k.checkWorks(s, "web:3")

		k.runOn(s, export, k.stopLeaderLast(t))
		k.runOn(s, restoreBack, k.Members...)
		k.install(t, etcdBinary())
		k.start(t, k.Members...)
		k.awaitAPIServer()
		k.checkWorks(s, "web:4")
		logs.check(t, binary, k.apiProcess.Log())
	})
}

// checkWorks checks that the controllers work, that the API server compacts, and that no object is lost.
func (k *kubernetes) checkWorks(s *shell, image string) {
	k.t.Helper()
	s.retry("kubectl set image deployment/web web=" + image)
	s.awaitPods("web", image, 3) // after an outage, controllers wait up to a minute before they list again
	failures := k.underLoad(func() { k.awaitCompaction(k.t) })
	k.t.Logf("writes that failed, as they may: %v", failures)
	k.checkEncryption(s)
	s.expect("kubectl get widget first -o jsonpath={.spec.size}", "1")
}

// TestKubeRestore follows "The data of Kubernetes" of docs/recovery.md. The controllers keep running, with caches
// that are newer than the backup.
func TestKubeRestore(t *testing.T) {
	var logs logComparison
	onEtcdThenWitan(t, func(t *testing.T, binary string) {
		blocks := manualBlocks(t, "recovery.md", "The data of Kubernetes", 3)
		backUp, restore, inspect := blocks[0], blocks[1], blocks[2]
		if binary == etcdBinary() {
			backUp, restore = backUpWithEtcd.Replace(backUp), restoreWithEtcd.Replace(restore)
		}
		k := startKubernetes(t, binary, kubeOptions{nodes: 3, managers: 1})
		s := k.shell(t, "shop")
		s.openShop()
		configMaps := k.ownObjects("configmaps")
		observer := startReflector(t, configMaps)
		createConfigMap := func(name string) object {
			o, err := configMaps.write(t.Context(), object{metadata{Name: name, annotations: annotations{Writes: 1}}})
			check(t, err)
			return o
		}
		kept := createConfigMap("kept")
		pods := k.storedPods()
		k.runOn(s, backUp, k.Members[0])

		s.retry("kubectl delete --ignore-not-found deployment/web secret/database widget/first")
		s.retry("kubectl create deployment later --image=later:1 --dry-run=client -o yaml | kubectl apply -f -")
		s.awaitPods("later", "later:1", 1)
		s.await("kubectl get pods --selector app=web -o name", "")
		lost := createConfigMap("lost")
		observer.await(t, map[string]object{"kept": kept, "lost": lost})

		k.withoutAPIServer(func() {
			k.stopLeaderLast(t)
			k.runOn(s, restore, k.Members...)
			k.start(t, k.Members...)
			check(t, compare("the restored store", k.storedPods(), pods)) // before a controller can change them
		})

		s.retry(inspect)
		s.expect("kubectl get deployments,widgets -o name", "deployment.apps/web\nwidget.example.com/first")
		k.checkEncryption(s)
		observer.await(t, map[string]object{"kept": kept})
		if next := createConfigMap("next"); next.Version <= lost.Version {
			t.Errorf("version %d follows %d", next.Version, lost.Version)
		}
		// The controller manager had seen the deletion of this Deployment. It must now know the Deployment and its pods.
		s.retry("kubectl scale deployment/web --replicas=5")
		s.awaitPods("web", "web:1", 5)
		s.await("kubectl get replicasets,pods --selector app=later -o name", "")
		logs.check(t, binary, k.apiProcess.Log())
	})
}

// storedPods returns the revision at which each pod was created.
func (k *kubernetes) storedPods() map[string]int64 {
	pods := map[string]int64{}
	for _, kv := range k.read("/registry/pods/", clientv3.WithPrefix()).Kvs {
		pods[string(kv.Key)] = kv.CreateRevision
	}
	return pods
}

// runOn runs a block of the manual as if on the machine of each member, with its own addresses and files.
func (k *kubernetes) runOn(s *shell, block string, members ...*procs.Member) {
	k.t.Helper()
	for _, m := range members {
		s.run(strings.NewReplacer(
			"cp1=https://10.0.0.1:2380,cp2=https://10.0.0.2:2380,cp3=https://10.0.0.3:2380", k.Initial(),
			"cp1", m.Name, "https://10.0.0.1:2379", m.Client, "https://10.0.0.1:2380", m.Peer,
			"/var/lib/etcd", m.DataDir, "/var/lib/", k.t.TempDir()+"/",
			"$pki/etcd/ca.crt", k.ca.File,
			"$pki/apiserver-etcd-client.crt", k.cert.File, "$pki/apiserver-etcd-client.key", k.cert.KeyFile,
		).Replace(block))
	}
}
