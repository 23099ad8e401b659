package controlplane

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// kubeadmCluster is the machines of a cluster that kubeadm manages.
type kubeadmCluster struct {
	t        *testing.T
	all      []*machine
	file     string // the ClusterConfiguration in kubeadm's ConfigMap
	defaults string // its lines beside the image
	keys     int    // how many were written

	save, writeManifest string // the manual's commands
}

// TestStaticPods follows "In kubeadm's static pod" of docs/containers.md, and "Kubernetes" of docs/migrate.md.
func TestStaticPods(t *testing.T) {
	if *buildah == "" {
		t.Skip("run make kubeadm")
	}
	needKubernetes(t)
	image := manualBlocks(t, "containers.md", "In kubeadm's static pod", 2)[1]
	k := startKubeadm(t)

	k.configure(image)
	k.create(k.all[0])
	k.join(k.all[1], k.all[:2])
	k.join(k.all[2], k.all)
	k.check("a new cluster", "witan")

	tag := regexp.MustCompile(`imageTag: (\S+)`).FindStringSubmatch(image)[1]
	k.all[0].run(fmt.Sprintf("%s tag registry.example.com/witan/etcd:{%s,1.0.0}", *buildah, tag))
	k.configure(strings.Replace(image, tag, "1.0.0", 1))
	for _, m := range k.all {
		k.upgrade(m)
		if got := m.manifest().Spec.Containers[0].Image; got != "registry.example.com/witan/etcd:1.0.0" {
			t.Fatalf("after the upgrade, %s runs %s", m.name, got)
		}
	}
	k.check("an upgrade", "witan")

	k.configure("")
	k.moveToEtcd(manualBlocks(t, "migrate.md", "Move Kubernetes back to etcd", 2))
	k.check("the way back", "etcd")

	k.configure(image)
	k.moveToWitan(manualBlocks(t, "migrate.md", "Move Kubernetes to witan", 2))
	k.check("a migration", "witan")

	// Tutorials run etcdctl inside the pod, and expect the v3 API.
	first := k.all[0]
	first.expect(first.inPod("etcdctl "+podCredentials+" get /registry/1 --print-value-only"), "a new cluster")
}

const (
	pki            = "/etc/kubernetes/pki/"
	podCredentials = "--endpoints https://127.0.0.1:2379 --cacert " + pki + "etcd/ca.crt --cert " + pki + "etcd/server.crt --key " + pki + "etcd/server.key"
	credentials    = "--endpoints https://127.0.0.1:2379 --cacert " + pki + "etcd/ca.crt --cert " + pki + "apiserver-etcd-client.crt --key " + pki + "apiserver-etcd-client.key"
	etcdctl        = "etcdctl " + credentials + " "
)

func startKubeadm(t *testing.T) *kubeadmCluster {
	t.Helper()
	version, err := exec.Command(kubeProgram(t, "kubeadm"), "version", "--output=short").Output()
	check(t, err)
	blocks := manualBlocks(t, "containers.md", "Write kubeadm's manifest again", 2)
	k := &kubeadmCluster{
		t: t, file: filepath.Join(t.TempDir(), "ClusterConfiguration"), save: blocks[0], writeManifest: blocks[1],
		defaults: "apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\nkubernetesVersion: " + string(version),
	}
	k.all = startMachines(t, k.file)
	return k
}

// configure replaces the image's settings in the ConfigMap, and saves the configuration on each machine.
func (k *kubeadmCluster) configure(image string) {
	check(k.t, os.WriteFile(k.file, []byte(k.defaults+image+"\n"), 0o600))
	for _, m := range k.all {
		m.follow(k.save)
	}
}

// create does what kubeadm init does for etcd.
func (k *kubeadmCluster) create(m *machine) {
	m.do("kubeadm init phase certs all --config kubeadm.yaml")
	m.follow(k.writeManifest)
	m.startPod()
	m.awaitProbes()
}

// join does what kubeadm join --control-plane does for etcd. members includes the new one.
func (k *kubeadmCluster) join(m *machine, members []*machine) {
	first := k.all[0]
	first.do("tar -cf " + m.dir + "/ca.tar " + pki + "etcd/ca.*")
	m.do("tar -xf ca.tar -C /; kubeadm init phase certs all --config kubeadm.yaml")
	added := first.retry(first.inside(etcdctl + "member add " + m.name + " --learner --peer-urls https://" + m.address + ":2380"))
	var initial []string
	for _, member := range members {
		initial = append(initial, member.name+"=https://"+member.address+":2380")
	}
	flags := fmt.Sprintf(`[{name: initial-cluster, value: "%s"}, {name: initial-cluster-state, value: existing}]`, strings.Join(initial, ","))
	m.do(`sed 's|^  local:|&\n    extraArgs: ` + flags + `|' kubeadm.yaml > join.yaml; kubeadm init phase etcd local --config join.yaml`)
	m.startPod()
	first.retry(first.inside(etcdctl + "member promote " + strings.Fields(added)[1]))
	m.awaitProbes()
}

// upgrade does what kubeadm upgrade does for etcd. That includes its rollback, which copies the backup into the data
// directory. The new manifest lists only this member in --initial-cluster.
func (k *kubeadmCluster) upgrade(m *machine) {
	const serial = "openssl x509 -noout -serial"
	m.do("mkdir backup; cp -r /var/lib/etcd backup; cp -r backup /var/lib/etcd")
	m.do("for name in etcd-server etcd-peer; do kubeadm certs renew $name --config kubeadm.yaml; done")
	m.follow(k.writeManifest)
	m.stopPod()
	m.startPod()
	m.awaitProbes()
	m.expect(m.inside("{ openssl s_client -connect 127.0.0.1:2379 </dev/null || true; } | "+serial), m.do(serial+" -in "+pki+"etcd/server.crt"))
}

func (k *kubeadmCluster) moveToEtcd(blocks []string) {
	var leader *machine
	for _, m := range k.all {
		if m.retry(m.inside(etcdctl+"endpoint status | cut -d, -f5")) == "true" {
			leader = m
		}
	}
	if leader == nil {
		k.t.Fatal("no member leads")
	}
	for _, m := range k.all {
		if m != leader {
			m.stopPod()
		}
	}
	leader.stopPod()
	leader.follow(blocks[0])
	k.restore(filepath.Join(leader.dir, "for-etcd.db"), blocks[1])
}

func (k *kubeadmCluster) moveToWitan(blocks []string) {
	k.all[0].follow(blocks[0])
	for _, m := range k.all {
		m.stopPod()
	}
	k.restore(filepath.Join(k.all[0].dir, "snapshot.db"), blocks[1])
}

// restore copies a file to each machine, runs the manual's block there, and starts the members.
func (k *kubeadmCluster) restore(file, block string) {
	content, err := os.ReadFile(file)
	check(k.t, err)
	for _, m := range k.all {
		m.write(filepath.Base(file), string(content))
		m.follow(block)
		m.follow(k.writeManifest)
		m.startPod()
	}
	for _, m := range k.all {
		m.awaitProbes()
	}
}

// check writes a key, and checks that each machine runs the product, and has all keys and all voters.
func (k *kubeadmCluster) check(step, product string) {
	k.t.Helper()
	k.t.Log("checking", step)
	k.keys++
	k.all[0].retry(k.all[0].inside(fmt.Sprintf("%s put /registry/%d '%s'", etcdctl, k.keys, step)))
	for _, m := range k.all {
		m.expect(m.inside(etcdctl+"get /registry/ --prefix --keys-only | grep -c ."), fmt.Sprint(k.keys))
		m.expect(m.inside(etcdctl+"member list | grep -c 'started, cp.*false$'"), "3")
		if isWitan := strings.Contains(m.do("curl -fsS http://127.0.0.1:2381/metrics"), "witan_"); isWitan != (product == "witan") {
			k.t.Fatalf("after %s, %s does not run %s", step, m.name, product)
		}
	}
}
