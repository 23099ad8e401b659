package main

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	policy "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/json"
)

// decode reads a document as the API server does with strict field validation.
func decode(document string) (runtime.Object, error) {
	s := runtime.NewScheme()
	if err := errors.Join(apps.AddToScheme(s), core.AddToScheme(s), networking.AddToScheme(s), policy.AddToScheme(s)); err != nil {
		return nil, err
	}
	decoder := json.NewSerializerWithOptions(json.DefaultMetaFactory, s, s, json.SerializerOptions{Yaml: true, Strict: true})
	return runtime.Decode(decoder, []byte(document))
}

// find decodes all manifests and returns the object with the given type and name, which may begin with "secure/".
func find[T interface{ GetName() string }](t *testing.T, name string) T {
	t.Helper()
	dir, name := filepath.Split(name)
	var found []T
	files, _ := filepath.Glob("../../../deployments/kubernetes/" + dir + "*.yaml")
	offline, _ := filepath.Glob("../../../deployments/kubernetes/" + dir + "offline/*.yaml")
	for _, file := range append(files, offline...) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for document := range strings.SplitSeq(string(text), "\n---\n") {
			object, err := decode(document)
			if err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			if o, ok := object.(T); ok && o.GetName() == name {
				found = append(found, o)
			}
		}
	}
	if len(found) != 1 {
		t.Fatalf("%T: %d objects are called %q, want 1", found, len(found), name)
	}
	return found[0]
}

func TestDecodeIsStrict(t *testing.T) {
	for spec, valid := range map[string]bool{"replicas: 3": true, "replica: 3": false, "Replicas: 3": false, "replicas: three": false} {
		if _, err := decode("apiVersion: apps/v1\nkind: StatefulSet\nspec:\n  " + spec); (err == nil) != valid {
			t.Errorf("%s: error %v", spec, err)
		}
	}
}

func TestManifestsFitTogether(t *testing.T) {
	set := find[*apps.StatefulSet](t, "witan").Spec
	peers := find[*core.Service](t, set.ServiceName).Spec
	clients := find[*core.Service](t, "witan").Spec
	budget := find[*policy.PodDisruptionBudget](t, "witan").Spec
	network := find[*networking.NetworkPolicy](t, "witan").Spec
	container := set.Template.Spec.Containers[0]

	for _, selector := range []labels.Set{set.Selector.MatchLabels, peers.Selector, clients.Selector, budget.Selector.MatchLabels, network.PodSelector.MatchLabels} {
		if len(selector) == 0 || !selector.AsSelector().Matches(labels.Set(set.Template.Labels)) {
			t.Errorf("the selector %q does not select the pods", selector)
		}
	}
	for _, port := range slices.Concat(peers.Ports, clients.Ports) {
		if !slices.Contains(container.Ports, core.ContainerPort{Name: port.TargetPort.StrVal, ContainerPort: port.Port}) {
			t.Errorf("the container has no port %d called %q", port.Port, port.TargetPort.StrVal)
		}
	}
	if peers.ClusterIP != core.ClusterIPNone || !peers.PublishNotReadyAddresses || set.PodManagementPolicy != apps.ParallelPodManagement {
		t.Error("pods must be started and have names before any is ready, or there is never a quorum")
	}
	if set.UpdateStrategy.Type != apps.OnDeleteStatefulSetStrategyType {
		t.Error("a rolling update of parallel pods may delete one while another is down")
	}
	if left := *set.Replicas - budget.MaxUnavailable.IntVal; left <= *set.Replicas/2 {
		t.Errorf("the disruption budget leaves %d of %d members, which is no quorum", left, *set.Replicas)
	}
	if container.VolumeMounts[0].Name != set.VolumeClaimTemplates[0].Name {
		t.Error("the container does not mount the persistent volume")
	}
}

func TestOfflinePodsFitTheStatefulSet(t *testing.T) {
	set := find[*apps.StatefulSet](t, "witan").Spec
	member, template := set.Template.Spec, set.VolumeClaimTemplates[0]
	claim := find[*core.PersistentVolumeClaim](t, template.Name+"-witan-0")
	if !reflect.DeepEqual(claim.Spec, template.Spec) || !labels.Equals(claim.Labels, set.Selector.MatchLabels) {
		t.Error("the claim of the restore is not one that the StatefulSet would make")
	}
	for _, name := range []string{"witan-restore", "witan-recover"} {
		pod := find[*core.Pod](t, name)
		c := pod.Spec.Containers[0]
		if !reflect.DeepEqual(pod.Spec.SecurityContext, member.SecurityContext) || c.Image != member.Containers[0].Image ||
			!reflect.DeepEqual(c.VolumeMounts, member.Containers[0].VolumeMounts) || pod.Spec.Volumes[0].PersistentVolumeClaim.ClaimName != claim.Name {
			t.Errorf("%s has another user, image or volume than witan-0", name)
		}
		if labels.Set(set.Selector.MatchLabels).AsSelector().Matches(labels.Set(pod.Labels)) {
			t.Errorf("the services and the disruption budget take %s for a member", name)
		}
	}
}

func TestSecureManifestsDifferOnlyInArgumentsAndKey(t *testing.T) {
	withoutKey := func(secure *core.PodSpec, plain core.PodSpec) {
		c, last := &secure.Containers[0], len(secure.Volumes)-1
		if key := secure.Volumes[last]; key.Name != c.VolumeMounts[1].Name || key.Secret.SecretName != "witan" || *key.Secret.DefaultMode != 0o440 {
			t.Errorf("the pod with %v does not mount the Secret for its group alone", c.Args)
		}
		secure.Volumes, c.VolumeMounts = secure.Volumes[:last], c.VolumeMounts[:1]
		c.Args = plain.Containers[0].Args
	}
	plain, secure := find[*apps.StatefulSet](t, "witan"), find[*apps.StatefulSet](t, "secure/witan")
	if withoutKey(&secure.Spec.Template.Spec, plain.Spec.Template.Spec); !equality.Semantic.DeepEqual(plain, secure) {
		t.Error("the StatefulSets differ")
	}
	restore := find[*core.Pod](t, "witan-restore").Spec
	for name, stdin := range map[string]bool{"secure/witan-restore": true, "secure/witan-init": false} {
		pod := find[*core.Pod](t, name).Spec
		restore.Containers[0].Stdin, restore.Containers[0].StdinOnce = stdin, stdin
		if withoutKey(&pod, restore); !equality.Semantic.DeepEqual(pod, restore) {
			t.Errorf("%s differs from the plain pod for a restore", name)
		}
	}
}
