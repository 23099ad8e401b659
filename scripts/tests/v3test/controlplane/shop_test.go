package controlplane

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

// This file has what a user does with kubectl, in the namespace of an imaginary shop.

const shopPassword = "not-in-plain-text"

// openShop creates the objects of testdata/shop.yaml, and waits until its pods are ready.
func (s *shell) openShop() {
	s.t.Helper()
	manifest := absolute(s.t, "testdata/shop.yaml")
	s.retry("kubectl apply -f " + manifest) // the first try fails at the Widget, whose definition is new
	s.awaitPods("web", "web:1", 3)
}

// awaitPods waits until a Deployment has exactly these pods, and all of them are ready.
func (s *shell) awaitPods(deployment, image string, count int) {
	s.t.Helper()
	s.retry("kubectl rollout status deployment/" + deployment)
	const each = `{.spec.containers[0].image},{.status.conditions[?(@.type=="Ready")].status}`
	s.await("kubectl get pods --selector app="+deployment+" -o 'jsonpath={range .items[*]}"+each+" {end}'",
		strings.TrimSpace(strings.Repeat(image+",True ", count)))
}

func (s *shell) checkPassword() {
	s.t.Helper()
	s.expect("kubectl get secret database -o jsonpath={.data.password} | base64 -d", shopPassword)
}

// widget returns a Widget as a document of a YAML stream.
func widget(name string, size int) string {
	return fmt.Sprintf("---\n{apiVersion: example.com/v1, kind: Widget, metadata: {name: %s}, spec: {size: %d}}\n", name, size)
}

// applyOnServer lets two managers compete for a field with server-side apply.
func (s *shell) applyOnServer() {
	s.t.Helper()
	s.write("first.yaml", widget("shared", 1))
	s.write("second.yaml", widget("shared", 2))
	const second = "kubectl apply --server-side --field-manager=second -f second.yaml"
	s.retry("kubectl apply --server-side --field-manager=first -f first.yaml")
	s.refused(second, `conflict with "first"`)
	s.retry(second + " --force-conflicts")
	s.expect("kubectl get widget shared -o 'jsonpath={.spec.size} {.metadata.managedFields[*].manager}'", "2 second")
}

// listInPages lists Widgets, which the API server caches, and Secrets, which it does not.
func (s *shell) listInPages() {
	s.t.Helper()
	var manifest strings.Builder
	var names []string
	for i := range 20 {
		name := fmt.Sprintf("paged-%02d", i)
		names = append(names, name)
		manifest.WriteString(widget(name, i))
		fmt.Fprintf(&manifest, "---\n{apiVersion: v1, kind: Secret, metadata: {name: %s}}\n", name)
	}
	s.write("paged.yaml", manifest.String())
	s.retry("kubectl apply --server-side -f paged.yaml")
	for _, plural := range []string{"widgets", "secrets"} {
		s.expect("kubectl get "+plural+" --chunk-size=3 -o name | grep -o 'paged-.*'", strings.Join(names, "\n"))
	}
}

// watchWidget checks that kubectl get --watch prints each change of a Widget.
func (s *shell) watchWidget() {
	s.t.Helper()
	resize := func(size int) {
		s.retry(fmt.Sprintf(`kubectl patch widget first --type=merge -p '{"spec":{"size":%d}}'`, size))
	}
	// kubectl exits when the API server ends its watches, as it may during an election. Then this starts again.
	servers.Eventually(s.t, func() error {
		resize(0)
		watch := s.start(`kubectl get widget first --watch -o 'jsonpath={.spec.size}{"\n"}'`)
		defer watch.Kill()
		var want []string
		for size := range 4 {
			resize(size)
			want = append(want, strconv.Itoa(size))
			servers.Eventually(s.t, func() error {
				if got := watch.output(); got != strings.Join(want, "\n") && !watch.Exited() {
					return fmt.Errorf("the watch has printed %q, want %q", got, want)
				}
				return nil
			})
			if watch.Exited() {
				return fmt.Errorf("the watch has ended: %s", watch.Log())
			}
		}
		return nil
	})
}
