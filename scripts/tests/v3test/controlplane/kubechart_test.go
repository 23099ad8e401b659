package controlplane

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

// TestKubeChart installs witan's Helm chart and manifests as the manual says. Kubernetes admits, schedules and evicts
// the pods, but nothing runs them.
func TestKubeChart(t *testing.T) {
	onEtcdThenWitan(t, func(t *testing.T, binary string) {
		k := startKubernetes(t, binary, kubeOptions{nodes: 3, managers: 1})
		for name, test := range map[string]func(*kubernetes, *shell){
			"helm": testHelm, "helm-without-key": testHelmWithoutKey,
			"manifests": testManifests, "manifests-without-key": testManifestsWithoutKey,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel() // each mostly waits for minReadySeconds
				test(k, k.restrictedShell(t, name))
			})
		}
	})
}

// restrictedShell creates a namespace that enforces the Pod Security level restricted.
func (k *kubernetes) restrictedShell(t *testing.T, namespace string) *shell {
	t.Helper()
	s := k.shell(t, namespace)
	s.run("kubectl create namespace " + namespace)
	s.run("kubectl label namespace " + namespace + " pod-security.kubernetes.io/enforce=restricted")
	s.retry("kubectl get serviceaccount default")
	s.await("kubectl run root --image=root --dry-run=server 2>&1 | grep -o 'violates PodSecurity' || true", "violates PodSecurity")
	return s
}

const (
	listUIDs   = "kubectl get pods --selector app.kubernetes.io/name=witan -o jsonpath={.items[*].metadata.uid}"
	listImages = "kubectl get pods --selector app.kubernetes.io/name=witan -o jsonpath={.items[*].spec.containers[0].image}"
	listClaims = "kubectl get pvc --selector app.kubernetes.io/name=witan -o jsonpath={.items[*].metadata.uid}"
)

// awaitMembers waits until the StatefulSet has this many pods, of which some are ready.
func (s *shell) awaitMembers(ready, all int) {
	s.t.Helper()
	// awk makes a number of a field that is omitted because it is 0.
	s.await(`kubectl get statefulset witan -o 'jsonpath={.status.replicas} {.status.readyReplicas}' | awk '{ print $2+0, $1 }'`,
		fmt.Sprint(ready, all))
}

// documentedChanges has a change for each row of "Values" in docs/helm.md that changes the pods. Each must show in a pod.
var documentedChanges = []struct{ flags, shows string }{
	{"--set image.tag=next", "witan:next"},
	{"--set resources.limits.memory=2Gi", "memory: 2Gi"},
	{"--set-json 'tolerations=[{\"key\":\"dedicated\",\"operator\":\"Exists\"}]'", "key: dedicated"},
	{"--set-string nodeSelector.store=true", `store: "true"`},
	{`--set-json 'affinity={"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[` +
		`{"topologyKey":"kubernetes.io/hostname","labelSelector":{"matchLabels":{"app.kubernetes.io/name":"witan"}}}]}}'`,
		"requiredDuringScheduling"},
	{`--set-json 'topologySpreadConstraints=[{"maxSkew":2,"topologyKey":"zone","whenUnsatisfiable":"ScheduleAnyway"}]'`, "maxSkew: 2"},
	{"--set priorityClassName=store", "priorityClassName: store"},
	{"--set backup.existingClaim=backups", "claimName: backups"},
	{"--set backup.existingClaim=,backup.to=s3://bucket/witan,backup.existingSecret=s3", "--backup-to=s3://bucket/witan"},
	{"--set backup.continuous=true,backup.recipients={age1example}", "--backup-recipient=age1example"},
	{"--set serviceAccountName=backups", "serviceAccountName: backups"},
	{"--set podSecurityContext.runAsUser=null,podSecurityContext.runAsGroup=null,podSecurityContext.fsGroup=null",
		"securityContext:\n    fsGroupChangePolicy: OnRootMismatch\n    runAsNonRoot: true\n    seccompProfile:"},
	{"--set extraArgs={--tls-san=kv.example.com}", "--tls-san=kv.example.com"},
	{`--set-json 'extraEnv=[{"name":"TZ","value":"Europe/Paris"}]'`, "Europe/Paris"},
}

// testHelm follows docs/helm.md.
func testHelm(k *kubernetes, s *shell) {
	t := s.t
	install := manualBlocks(t, "helm.md", "Install with TLS and users", 4) // the first builds the image
	s.write("values.yaml", install[1])
	s.run(install[2])
	s.run(install[3])
	s.awaitMembers(3, 3)
	s.run("kubectl apply -f " + absolute(t, "testdata/chart-references.yaml"))
	s.run("kubectl label nodes --all store=true")
	pods, claims := s.run(listUIDs), s.run(listClaims)

	for _, change := range documentedChanges {
		s.upgrade(change.flags)
		// No member restarts, so ask whether a pod from the new template would be admitted.
		pod := s.run(`kubectl get statefulset witan -o jsonpath='{"{"}"apiVersion":"v1","kind":"Pod",` +
			`"metadata":{"{"}"name":"trial"{"}"},"spec":{.spec.template.spec}{"}"}' > pod.json
			kubectl patch --local -f pod.json -o json -p '{"spec":{"volumes":[{"name":"data","emptyDir":{}}]}}' |
			kubectl create --dry-run=server -o yaml -f -`)
		if !strings.Contains(pod, change.shows) {
			t.Fatalf("after %s, a pod lacks %q:\n%s", change.flags, change.shows, pod)
		}
	}
	s.upgrade("--set podMonitor.enabled=true,podMonitor.labels.release=prometheus")
	s.expect("kubectl get podmonitors --selector release=prometheus -o jsonpath={.items[*].metadata.name}", "witan")

	s.refused(upgradeCommand+"--set persistence.size=20Gi", "updates to statefulset spec")
	s.run("kubectl delete statefulset witan --cascade=orphan")
	s.upgrade("--set persistence.size=20Gi")
	s.awaitMembers(3, 3)
	s.expect(listUIDs, pods)

	fewestServing := k.countServing(s, "helm")
	s.run(manualBlocks(t, "helm.md", "Upgrade or change a value", 1)[0])
	if fewest := fewestServing(); fewest != 2 {
		t.Errorf("during roll.sh, at least %d pods were ready, want 2", fewest)
	}
	s.expect(listImages, strings.TrimSpace(strings.Repeat("registry.example.com/witan:next ", 3)))

	s.run("helm uninstall witan")
	s.await(listUIDs, "")
	s.run("kubectl get secret witan")
	s.run(manualBlocks(t, "helm.md", "Restore or recover", 1)[0])
	s.run("kubectl apply --dry-run=server -f recover.yaml")
	s.run("helm install witan deployments/helm/witan -f values.yaml")
	s.awaitMembers(3, 3)
	s.expect(listClaims, claims)
	s.restoreWith("restore.yaml")
}

const upgradeCommand = "helm upgrade witan deployments/helm/witan -f values.yaml "

// upgrade changes values, and keeps the change in values.yaml, as if the user had edited that file.
func (s *shell) upgrade(flags string) {
	s.t.Helper()
	s.run(upgradeCommand + flags)
	s.run("helm get values witan -o yaml > values.yaml")
}

// countServing watches the three pods of a namespace. The function that it returns stops watching, and tells how few
// were ready at one time.
func (k *kubernetes) countServing(s *shell, namespace string) (fewest func() int) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var watching sync.WaitGroup
	down, mostDown := map[string]bool{}, 0
	watching.Go(func() {
		err := k.server.follow(ctx, "/api/v1/namespaces/"+namespace+"/pods", func(pod kubeObject, deleted bool) error {
			if deleted || pod.Metadata.DeletionTimestamp != "" || pod.readiness() != "True" {
				down[pod.Metadata.Name] = true
			} else {
				delete(down, pod.Metadata.Name)
			}
			mostDown = max(mostDown, len(down))
			return nil
		})
		if ctx.Err() == nil {
			s.t.Errorf("the watch of the pods has ended: %v", err)
		}
	})
	s.t.Cleanup(watching.Wait)
	return func() int {
		cancel()
		watching.Wait()
		return 3 - mostDown
	}
}

// testHelmWithoutKey also changes the number of members.
func testHelmWithoutKey(_ *kubernetes, s *shell) {
	s.write("values.yaml", "{}")
	s.run(manualBlocks(s.t, "helm.md", "Install without a cluster key", 1)[0])
	s.awaitMembers(3, 3)
	for _, replicas := range []int{5, 4} {
		s.upgrade(fmt.Sprint("--set replicas=", replicas))
		s.awaitMembers(replicas, replicas)
	}
}

// copyManifests puts the files where the commands of docs/containers.md expect them.
const copyManifests = "cp -r deployments/kubernetes/. ."

// testManifests follows "Kubernetes" of docs/containers.md, and checks what roll.sh assumes of the disruption budget.
func testManifests(_ *kubernetes, s *shell) {
	s.run(copyManifests)
	for _, block := range manualBlocks(s.t, "containers.md", "TLS and users under Kubernetes", 2) {
		s.run(block)
	}
	s.awaitMembers(3, 3)
	upgrade := manualBlocks(s.t, "containers.md", "Upgrade under Kubernetes", 1)[0]

	// With a bad image, roll.sh stops at the first pod, and the budget protects the other two.
	roll := s.start(strings.Replace(upgrade, "IMAGE", "witan:"+crashingTag, 1))
	s.await(listImages, "witan:latest witan:latest witan:"+crashingTag)
	servers.Eventually(s.t, func() error {
		if !strings.HasSuffix(roll.output(), "waiting for witan-2 to be ready") {
			return fmt.Errorf("roll.sh does not wait for witan-2:\n%s\n%s", roll.output(), roll.Log())
		}
		return nil
	})
	s.await("kubectl get pdb witan -o 'jsonpath={.status.currentHealthy} {.status.disruptionsAllowed}'", "2 0")
	s.refused(`echo '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"witan-0"}}' |
		kubectl create --raw /api/v1/namespaces/manifests/pods/witan-0/eviction -f -`, "would violate the pod's disruption budget")
	roll.Kill()

	// If no pod is ready, the budget must let roll.sh replace them all.
	s.run("kubectl delete pod witan-0 witan-1 --wait=false") // kubectl can mistake a quick successor for the old pod
	s.await(listImages, strings.TrimSpace(strings.Repeat("witan:"+crashingTag+" ", 3)))
	s.await("kubectl get pods -o jsonpath={.items[*].status.phase}", "Running Running Running")
	s.await("kubectl get pdb witan -o jsonpath={.status.currentHealthy}", "0")
	s.run(strings.Replace(upgrade, "IMAGE", "witan:fixed", 1))
	s.expect(listImages, "witan:fixed witan:fixed witan:fixed")

	s.run(manualBlocks(s.t, "containers.md", "Recover under Kubernetes", 1)[0])
	s.awaitMembers(3, 3)
	s.restoreWith("secure/offline/restore.yaml")
}

func testManifestsWithoutKey(_ *kubernetes, s *shell) {
	s.run(copyManifests)
	s.run("kubectl apply -f .")
	s.awaitMembers(3, 3)
	s.restoreWith("offline/restore.yaml")
}

// restoreWith follows "Restore under Kubernetes" of docs/containers.md, without kubectl attach, which needs a kubelet.
func (s *shell) restoreWith(file string) {
	s.t.Helper()
	s.run("kubectl scale statefulset/witan --replicas=0")
	s.run("kubectl delete pvc --selector app.kubernetes.io/name=witan")
	s.run("kubectl create -f " + file)
	s.run("kubectl wait --for=jsonpath='{.status.phase}'=Succeeded --timeout=5m pod/witan-restore")
	s.run("kubectl delete pod/witan-restore")
	s.run("kubectl scale statefulset/witan --replicas=3")
	s.awaitMembers(3, 3)
}
