//go:build e2e && linux

package deploytest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
	"time"
)

// discovery is what kubectl reads to find the paths of pods and StatefulSets.
var discovery = map[string]string{
	"/api":          `{"kind":"APIVersions","versions":["v1"]}`,
	"/api/v1":       `{"groupVersion":"v1","resources":[{"name":"pods","namespaced":true,"kind":"Pod"}]}`,
	"/apis":         `{"groups":[{"name":"apps","versions":[{"groupVersion":"apps/v1","version":"v1"}]}]}`,
	"/apis/apps/v1": `{"groupVersion":"apps/v1","resources":[{"name":"statefulsets","namespaced":true,"kind":"StatefulSet"}]}`,
}

// disruptionBudget is what the test reads of the manifest.
type disruptionBudget struct {
	Spec struct {
		MaxUnavailable int    `yaml:"maxUnavailable"`
		Unhealthy      string `yaml:"unhealthyPodEvictionPolicy"`
	}
}

// rollout is the API server's side of an update. roll.sh must never ask for an eviction that the budget forbids: it
// protects the quorum by itself, and would ask for ever if it could not replace a pod that is down.
type rollout struct {
	*kubelet
	budget  disruptionBudget
	writes  *writes
	evicted []string
	polls   int // since the last eviction
}

// roll runs roll.sh with the real kubectl, and expects it to evict the pods in an order. A pod that the caller has deleted
// stands for one that keeps crashing. Each pod that is evicted stays down until the script has looked twice.
func (k *kubelet) roll(t *testing.T, w *writes, manifests string, order ...int) {
	need(t, "kubectl", "sh", "-c", "command -v kubectl")
	r := &rollout{kubelet: k, writes: w}
	decodeKind(t, manifests, "PodDisruptionBudget", &r.budget)
	var want []string
	for _, i := range order {
		want = append(want, k.pods[i].name)
	}

	calls := make(chan func()) // run by the test's goroutine, which alone may fail the test
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		answer := make(chan string, 1)
		select {
		case calls <- func() { defer close(answer); answer <- r.answer(t, req) }:
		case <-req.Context().Done():
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, <-answer)
	}))
	t.Cleanup(api.Close)

	var out strings.Builder
	cmd := exec.CommandContext(t.Context(), repository+"/deployments/kubernetes/roll.sh", "--server", api.URL, "--namespace", k.namespace)
	cmd.Env, cmd.Stdout, cmd.Stderr = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir()}, &out, &out
	if k.name != "witan" {
		cmd.Env = append(cmd.Env, "STATEFULSET="+k.name)
	}
	done := make(chan error, 1)
	go func() { done <- cmd.Run() }()
	for timeout := time.After(2 * patience); ; {
		select {
		case call := <-calls:
			call()
		case <-timeout:
			t.Fatalf("roll.sh has not ended; it has evicted %v", r.evicted)
		case err := <-done:
			t.Log(out.String())
			if err != nil || !slices.Equal(r.evicted, want) {
				t.Fatalf("roll.sh has evicted %v, want %v; error %v", r.evicted, want, err)
			}
			return
		}
	}
}

func (r *rollout) answer(t *testing.T, req *http.Request) string {
	pods := "/api/v1/namespaces/" + r.namespace + "/pods"
	switch url := req.URL.Path; {
	case url == pods && req.URL.Query().Get("labelSelector") == "app.kubernetes.io/name="+r.name:
		return r.listPods(t)
	case url == "/apis/apps/v1/namespaces/"+r.namespace+"/statefulsets/"+r.name:
		// The count is always full, as a status that lags behind the pods can be.
		return fmt.Sprintf(`{"apiVersion":"apps/v1","kind":"StatefulSet","metadata":{"name":%q,"namespace":%q,"generation":2},
			"spec":{"replicas":3},"status":{"observedGeneration":2,"updateRevision":"new","availableReplicas":3}}`, r.name, r.namespace)
	case req.Method == http.MethodPost && path.Dir(path.Dir(url)) == pods && path.Base(url) == "eviction":
		r.evict(t, path.Base(path.Dir(url)))
		return `{"apiVersion":"v1","kind":"Status","status":"Success"}`
	default:
		return discovery[url]
	}
}

func (r *rollout) listPods(t *testing.T) string {
	r.polls++
	var items []string
	for _, p := range r.pods {
		revision, ready := "old", "False"
		if slices.Contains(r.evicted, p.name) {
			if revision = "new"; p.address == "" && r.polls > 2 {
				r.start(t, p)
			}
		}
		if r.ready(p) {
			ready = "True"
		}
		items = append(items, fmt.Sprintf(`{"metadata":{"name":%q,"labels":{"controller-revision-hash":%q}},
			"status":{"conditions":[{"type":"PodScheduled","status":"True"},{"type":"Ready","status":%q}]}}`, p.name, revision, ready))
	}
	return `{"apiVersion":"v1","kind":"PodList","items":[` + strings.Join(items, ",") + `]}`
}

func (r *rollout) evict(t *testing.T, name string) {
	i := slices.IndexFunc(r.pods, func(p *pod) bool { return p.name == name })
	if !r.mayEvict(r.pods[i]) {
		t.Fatalf("the disruption budget forbids the eviction of %s, after those of %v", name, r.evicted)
	}
	r.evicted = append(r.evicted, name)
	r.polls = 0
	if r.pods[i].address != "" {
		r.delete(t, r.pods[i])
		r.writes.add(t, r.urls()[(i+1)%len(r.pods)])
	}
}

// mayEvict is Kubernetes' rule for a pod in the phase Running, which includes one that keeps crashing.
func (r *rollout) mayEvict(p *pod) bool {
	healthy := 0
	for _, other := range r.pods {
		if r.ready(other) {
			healthy++
		}
	}
	desired := len(r.pods) - r.budget.Spec.MaxUnavailable
	if healthy > desired {
		return true
	}
	budgetIsMet := healthy == desired && desired > 0
	return !r.ready(p) && (budgetIsMet || r.budget.Spec.Unhealthy == "AlwaysAllow")
}
