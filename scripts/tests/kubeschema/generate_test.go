package main

import (
	"flag"
	"os"
	"os/exec"
	"strings"
	"testing"

	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/strvals"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
)

var update = flag.Bool("update", false, "write deployments/kubernetes from the chart")

// generated gives the source of each file in deployments/kubernetes. The release is called witan.
var generated = map[string]struct{ template, set string }{
	"networkpolicy.yaml":          {"networkpolicy.yaml", ""},
	"poddisruptionbudget.yaml":    {"poddisruptionbudget.yaml", ""},
	"services.yaml":               {"services.yaml", ""},
	"statefulset.yaml":            {"statefulset.yaml", ""},
	"offline/recover.yaml":        {"task.yaml", "task=recover"},
	"offline/restore.yaml":        {"task.yaml", "task=restore"},
	"secure/statefulset.yaml":     {"statefulset.yaml", "clusterKey.existingSecret=witan"},
	"secure/offline/init.yaml":    {"task.yaml", "clusterKey.existingSecret=witan,task=init"},
	"secure/offline/restore.yaml": {"task.yaml", "clusterKey.existingSecret=witan,task=restore"},
}

// generate renders one of those files. It names no namespace, so that kubectl chooses one.
func generate(t *testing.T, name string) string {
	source := generated[name]
	// The request is Kubernetes' default, but omitting it would change the template of running pods.
	values, err := strvals.Parse("resources.requests.memory=1Gi," + source.set)
	must(t, err)
	files, err := render(chartDir, chartutil.ReleaseOptions{Name: "witan", IsInstall: true}, values)
	must(t, err)
	return files[source.template]
}

func TestManifestsComeFromTheChart(t *testing.T) {
	const header = "# Generated from deployments/helm/witan by `make manifests ARGS=-update`. For its use, see docs/containers.md.\n"
	for name := range generated {
		file := "../../../deployments/kubernetes/" + name
		want := header + generate(t, name) + "\n"
		if *update {
			must(t, os.WriteFile(file, []byte(want), 0o644))
		}
		got, err := os.ReadFile(file)
		must(t, err)
		if string(got) != want {
			t.Errorf("%s differs from the chart; change the chart, and run make manifests ARGS=-update", name)
		}
	}
}

func TestManifestsApplyOverARunningCluster(t *testing.T) {
	const release = "03b7cfdd" // 0.8.0, the last one without the chart
	for name := range generated {
		released, err := exec.CommandContext(t.Context(), "git", "show", release+":deployments/kubernetes/"+name).Output()
		must(t, err)
		before := immutableFields(t, string(released))
		after := immutableFields(t, generate(t, name))
		if !equality.Semantic.DeepEqual(before, after) {
			t.Errorf("%s had\n%v\nand has\n%v", name, before, after)
		}
	}
}

// immutableFields returns what the API server, or the running pods, need to stay the same.
func immutableFields(t *testing.T, manifests string) (fields []any) {
	for document := range strings.SplitSeq(manifests, separator) {
		object, err := decode(document)
		must(t, err)
		metadata := object.(meta.Object)
		fields = append(fields, object.GetObjectKind().GroupVersionKind(), metadata.GetNamespace(), metadata.GetName())
		switch o := object.(type) {
		case *apps.StatefulSet:
			fields = append(fields, o.Spec.Selector, o.Spec.ServiceName, o.Spec.PodManagementPolicy, o.Spec.VolumeClaimTemplates)
		case *core.Service:
			fields = append(fields, o.Spec.Selector, o.Spec.ClusterIP)
		case *core.PersistentVolumeClaim:
			fields = append(fields, o.Spec)
		}
	}
	return fields
}
