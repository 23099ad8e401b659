package main

import (
	"os"
	"os/exec"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	"helm.sh/helm/v3/pkg/strvals"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
)

const chartDir = "../../../deployments/helm/witan"

// customized sets most values, some of them to text that YAML would misread without quotes.
const customized = `image.repository=registry:5000/kv,image.tag=1.10,imagePullSecrets[0].name=pull,replicas=5,` +
	`clusterKey.existingSecret=no,resources.limits.memory=2Gi,persistence.size=1Ti,persistence.storageClass=on,` +
	`backup.to=s3://b/p?endpoint=https://s3&style=path,backup.existingSecret=off,backup.recipients={ssh-ed25519 AAAA a: #b},` +
	`backup.interval=6h30m,backup.keep=3,nodeSelector.disk=ssd,tolerations[0].key=kv,priorityClassName=yes,serviceAccountName=backups,` +
	`affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution[0].weight=7,topologySpreadConstraints[0].maxSkew=2,` +
	`podLabels.team=y,podAnnotations.note=a: b,taskPodLabels.mesh=off,taskPodAnnotations.inject=no,` +
	`extraArgs={--cors=*},extraEnv[0].name=TZ,extraEnv[0].value=UTC,podMonitor.enabled=true`

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// renderWith renders the chart in the namespace shop, with values in the syntax of --set.
func renderWith(t *testing.T, name, set string, upgrade bool) (rendered, error) {
	t.Helper()
	values, err := strvals.Parse(set)
	must(t, err)
	return render(chartDir, chartutil.ReleaseOptions{Name: name, Namespace: "shop", IsInstall: !upgrade, IsUpgrade: upgrade}, values)
}

func install(t *testing.T, name, set string) rendered {
	t.Helper()
	files, err := renderWith(t, name, set, false)
	must(t, err)
	return files
}

// objectAt decodes one document of a YAML stream.
func objectAt[T any](t *testing.T, stream string, i int) T {
	t.Helper()
	object, err := decode(strings.Split(stream, separator)[i])
	must(t, err)
	return object.(T)
}

func TestValuesReachMembersAndTasks(t *testing.T) {
	equal := func(got, want any) {
		t.Helper()
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
	set := objectAt[*apps.StatefulSet](t, install(t, "kv", customized)["statefulset.yaml"], 0).Spec
	member := set.Template.Spec
	claim := set.VolumeClaimTemplates[0].Spec
	equal(*set.Replicas, int32(5))
	equal(*claim.StorageClassName, "on")
	equal(claim.Resources.Requests.Storage().String(), "1Ti")
	equal(set.Template.Labels, map[string]string{"app.kubernetes.io/name": "kv-witan", "team": "y"})
	equal(set.Template.Annotations, map[string]string{"note": "a: b"})
	equal(member.Volumes[0].Secret.SecretName, "no")
	equal(member.TopologySpreadConstraints[0].MaxSkew, int32(2))
	equal(len(member.Affinity.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution), 1)
	equal(member.Containers[0].EnvFrom[0].SecretRef.Name, "off")
	for _, arg := range []string{"--backup-to=s3://b/p?endpoint=https://s3&style=path", "--backup-recipient=ssh-ed25519 AAAA a: #b", "--backup-interval=6h30m", "--backup-keep=3", "--cors=*"} {
		if !slices.Contains(member.Containers[0].Args, arg) {
			t.Errorf("%q lacks %q", member.Containers[0].Args, arg)
		}
	}

	pods := []core.PodSpec{member}
	for _, task := range []string{"init", "restore", "recover"} {
		stream := install(t, "kv", customized+",task="+task).manifests()
		pod := objectAt[*core.Pod](t, stream, 0)
		equal(pod.Namespace, "shop")
		equal(pod.Labels, map[string]string{"mesh": "off"})
		equal(pod.Annotations, map[string]string{"inject": "no"})
		pods = append(pods, pod.Spec)
		if task != "recover" {
			created := objectAt[*core.PersistentVolumeClaim](t, stream, 1)
			equal(created.Spec, claim)
			equal(created.Annotations["helm.sh/resource-policy"], "keep")
			equal(created.Annotations["argocd.argoproj.io/sync-options"], "Prune=false")
			equal(created.Annotations["argocd.argoproj.io/compare-options"], "IgnoreExtraneous")
		}
	}
	for _, pod := range pods {
		c := pod.Containers[0]
		equal(c.Image, "registry:5000/kv:1.10")
		equal(c.Resources.Limits.Memory().String(), "2Gi")
		equal(c.Env[len(c.Env)-1], core.EnvVar{Name: "TZ", Value: "UTC"})
		equal(c.Resources.Requests.Memory().IsZero(), true) // a default could exceed the user's limit
		equal(pod.ImagePullSecrets[0].Name, "pull")
		equal(pod.NodeSelector["disk"], "ssd")
		equal(pod.Tolerations[0].Key, "kv")
		equal(pod.PriorityClassName, "yes")
		equal(pod.ServiceAccountName, "backups")
		equal(pod.Affinity.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution[0].Weight, int32(7))
	}
}

// Kubernetes gives a claim without storageClassName the default class, and binds one with an empty name to a volume without a class.
func TestStorageClassCanBeDefaultOrNone(t *testing.T) {
	for value, want := range map[string]*string{"": nil, "-": new("")} {
		set := "persistence.storageClass=" + value
		members := objectAt[*apps.StatefulSet](t, install(t, "kv", set)["statefulset.yaml"], 0)
		task := objectAt[*core.PersistentVolumeClaim](t, install(t, "kv", set+",task=restore").manifests(), 1)
		for _, claim := range []core.PersistentVolumeClaim{members.Spec.VolumeClaimTemplates[0], *task} {
			if !reflect.DeepEqual(claim.Spec.StorageClassName, want) {
				t.Errorf("with %s, the claim %s is %v", set, claim.Name, &claim.Spec)
			}
		}
	}
}

// An API server rejects a field that it does not know.
func TestEvictionPolicyIsSetWhereKubernetesHasIt(t *testing.T) {
	for version, want := range map[string]bool{"v1.21.0": false, "v1.26.15": false, "v1.27.0-eks-1": true, "v1.34.1+k3s1": true} {
		files, err := renderFor(version, chartDir, chartutil.ReleaseOptions{Name: "kv"}, nil)
		must(t, err)
		set := objectAt[*policy.PodDisruptionBudget](t, files["poddisruptionbudget.yaml"], 0).Spec.UnhealthyPodEvictionPolicy
		if (set != nil) != want || (want && *set != policy.AlwaysAllow) {
			t.Errorf("for %s, the budget is\n%s", version, files["poddisruptionbudget.yaml"])
		}
	}
}

// "helm upgrade --reuse-values" replaces the chart's defaults with those of the installed release.
func TestDefaultsOfTheFirstChartStillRender(t *testing.T) {
	const release = "e5b33601" // 0.9.0
	defaults, err := exec.CommandContext(t.Context(), "git", "show", release+":deployments/helm/witan/values.yaml").Output()
	must(t, err)
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(chartDir)))
	must(t, os.WriteFile(dir+"/values.yaml", defaults, 0o644))
	for _, task := range []string{"", "restore"} {
		_, err := render(dir, chartutil.ReleaseOptions{Name: "kv"}, map[string]any{"task": task})
		must(t, err)
	}
}

// A name or selector that ignores the release's name would reach into another cluster in the namespace.
func TestReleasesShareNoName(t *testing.T) {
	harmless := regexp.MustCompile(`kv-witan|(lib|etc|bin|backups)/witan|- name: witan\n|image: .*|# .*`)
	for _, set := range []string{"backup.existingClaim=b", "task=restore", "task=recover", customized, customized + ",task=init"} {
		for line := range strings.Lines(harmless.ReplaceAllString(install(t, "kv", set).manifests(), "")) {
			if strings.Contains(line, "witan") {
				t.Errorf("with %s: %s", set, line)
			}
		}
	}
}

// Helm gives a dependency its alias as the chart's name.
func TestAliasesShareNoName(t *testing.T) {
	for _, release := range []string{"app", "witan", "locks"} {
		chart, err := loader.Load(chartDir)
		must(t, err)
		chart.Metadata.Name = "locks"
		scope, err := chartutil.ToRenderValues(chart, nil, chartutil.ReleaseOptions{Name: release}, nil)
		must(t, err)
		files, err := engine.Render(chart, scope)
		must(t, err)
		set := objectAt[*apps.StatefulSet](t, files["locks/templates/statefulset.yaml"], 0)
		if want := release + "-locks"; set.Name != want {
			t.Errorf("the StatefulSet is named %s, want %s", set.Name, want)
		}
	}
}

func TestBackupsCanBeConfiguredByVariablesAlone(t *testing.T) {
	files := install(t, "kv", "extraEnv[0].name=WITAN_BACKUP_TO,extraEnv[0].value=s3://b")
	if set := files["statefulset.yaml"]; !strings.Contains(set, "WITAN_BACKUP_TO") || strings.Contains(set, "--backup-") {
		t.Errorf("the variable is missing, or a flag overrides it:\n%s", set)
	}
}

func TestMistakesAreRejected(t *testing.T) {
	for _, tc := range []struct {
		name, set, want string
		upgrade         bool
	}{
		{name: "1st", want: "another release name"},
		{name: "a.b", want: "another release name"},
		{name: strings.Repeat("a", 47), want: "another release name"},
		{name: "kv", set: "replicaCount=3", want: "replicaCount"},
		{name: "kv", set: "replicas=0", want: "replicas"},
		{name: "kv", set: "clusterKey.secret=kv", want: "clusterKey"},
		{name: "kv", set: "image.repository=witan:1", want: "repository"},
		{name: "kv", set: "persistence.size=10GB", want: "size"},
		{name: "kv", set: "backup.to=/backups", want: "s3://"},
		{name: "kv", set: "backup.to=s3://b,backup.existingClaim=b", want: "not both"},
		{name: "kv", set: "backup.continuous=true", want: "need a destination"},
		{name: "kv", set: `podLabels.app\.kubernetes\.io/name=a`, want: "from podLabels"},
		{name: "kv", set: `taskPodLabels.app\.kubernetes\.io/name=a`, want: "from taskPodLabels"},
		{name: "kv", set: "taskPodAnnotations.inject=false", want: "taskPodAnnotations"},
		{name: "kv", set: "backup.interval=1h", want: "need a destination"},
		{name: "kv", set: "backup.to=s3://b,backup.interval=0s", want: "interval"},
		{name: "kv", set: "extraEnv[0].name=DOMAIN", want: "from extraEnv"},
		{name: "kv", set: "backup.to=s3://b,extraEnv[0].name=WITAN_BACKUP_CONTINUOUS", want: "remove WITAN_BACKUP_CONTINUOUS"},
		{name: "kv", set: "backup.existingClaim=b,extraEnv[0].name=ETCD_BACKUP_RECIPIENT", want: "remove ETCD_BACKUP_RECIPIENT"},
		{name: "kv", set: `backup.to=s3://b,backup.recipients[0]=ssh-ed25519 AAAA ops\, laptop`, want: "no commas"},
		{name: "kv", set: "task=init", want: "needs clusterKey.existingSecret"},
		{name: "kv", set: "task=restore", upgrade: true, want: "helm template"},
	} {
		_, err := renderWith(t, tc.name, tc.set, tc.upgrade)
		if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%+v: error %v", tc, err)
		}
	}
}

func TestNotesGiveTheNextCommand(t *testing.T) {
	for upgrade, want := range map[bool]string{
		false: "=5 --timeout=5m statefulset/kv-witan\n",
		true:  "STATEFULSET=kv-witan deployments/kubernetes/roll.sh --namespace shop\n",
	} {
		files, err := renderWith(t, "kv", customized, upgrade)
		must(t, err)
		if notes := files[notesFile]; !strings.Contains(notes, want) || !strings.Contains(notes, "https://kv-witan.shop.svc:2379") {
			t.Errorf("the notes lack %q or the URL:\n%s", want, notes)
		}
	}
}
