//go:build e2e && linux

package deploytest

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestLongHelm runs the chart's pods as TestLongKubernetes runs those of the manifests,
// but as the release kv in the namespace billing.
func TestLongHelm(t *testing.T) {
	prepare := func(t *testing.T, dir string) {
		buildServer(t, dir)
		run(t, "make", "bin/test/kubeschema")
		run(t, "install", "bin/test/kubeschema", dir)
	}
	for _, replicas := range []int{1, 3, 5} {
		for _, secure := range []bool{false, true} {
			t.Run(fmt.Sprintf("replicas=%d,secure=%t", replicas, secure), func(t *testing.T) {
				isolated(t, prepare, func(t *testing.T, dir string) { runChart(t, dir, replicas, secure) })
			})
		}
	}
}

func renderChart(t *testing.T, dir, values string) string {
	cmd := exec.CommandContext(t.Context(), dir+"/kubeschema", "--namespace", "billing", "--set", values, "kv", repository+"/deployments/helm/witan")
	var messages strings.Builder
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &messages)
	}
	return string(out)
}

func runChart(t *testing.T, dir string, replicas int, secure bool) {
	values := fmt.Sprint("backup.existingClaim=backups,backup.continuous=true,replicas=", replicas)
	if secure {
		values += ",clusterKey.existingSecret=key"
	}
	k := newKubelet(t, dir+"/witan", "billing", renderChart(t, dir, values))
	if len(k.pods) != replicas {
		t.Fatalf("the StatefulSet has %d replicas", len(k.pods))
	}
	const backups = "/run/backups"
	run(t, "install", "-d", "-m", "2775", "-g", fmt.Sprint(k.security["fsGroup"]), backups)
	if secure {
		run(t, "env", "-C", dir, "./witan", "init", "--key-only", "--address", "127.0.0.1")
		k.clientPrefix = trust(t, dir, "kv-witan.billing.svc")
		k.mountSecret(t, k.pods[0], dir+"/root.env")
	}
	mount := func(t *testing.T, p *pod) {
		target := p.root + k.container.Mounts[len(k.container.Mounts)-1]["mountPath"]
		run(t, "mkdir", "-p", target)
		run(t, "mount", "--bind", backups, target)
		if secure {
			k.mountSecret(t, p, dir+"/cluster.key")
		}
	}
	for _, p := range k.pods {
		mount(t, p)
	}

	var w writes
	step(t, "install", func(t *testing.T) {
		if secure {
			// The notes promise that init still works after an installation without it.
			k.start(t, k.pods...)
			k.delete(t, k.pods...)
			k.runPod(t, renderChart(t, dir, values+",task=init"), k.pods[0], nil)
		}
		k.start(t, k.pods...)
		w.add(t, k.urls()[replicas-1])
		w.verify(t, k.urls()...)
		if secure {
			wantClosed(t, k.urls()...)
		}
		wantText(t, fetch(t, http.MethodGet, "http://"+k.hostPort(k.pods[0], "metrics")+"/metrics", ""), "witan_has_leader")
	})
	step(t, "restore from the backup archive", func(t *testing.T) {
		eventually(t, func() error {
			_, err := try("sh", "-c", `"$0"/witan changes --from "$1" "$2" | grep "set .*$2"`, dir, backups, "/"+w[len(w)-1])
			return err
		})
		k.delete(t, k.pods...)
		k.replaceVolume(t, k.pods...)
		run(t, dir+"/witan", "replay", backups, "--at", "latest", "--to", dir+"/latest.wbk")
		backup, err := os.Open(dir + "/latest.wbk")
		must(t, err)
		defer backup.Close()
		k.runPod(t, renderChart(t, dir, values+",task=restore"), k.pods[0], backup)
		k.start(t, k.pods...)
		w.verify(t, k.urls()...)
	})
	if replicas > 1 {
		return
	}
	step(t, "upgrade to three replicas", func(t *testing.T) {
		var set statefulSet
		decodeKind(t, renderChart(t, dir, values+",replicas=3"), "StatefulSet", &set)
		k.container = set.Spec.Template.Spec.Containers[0]
		mount(t, k.addPod(t))
		mount(t, k.addPod(t))
		k.start(t, k.pods[1:]...)
		w.verify(t, k.urls()...)
		k.delete(t, k.pods[0])
		k.roll(t, &w, renderChart(t, dir, values), 0, 2, 1)
		w.verify(t, k.urls()...)
	})
}
