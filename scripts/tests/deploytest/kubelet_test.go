//go:build e2e && linux

package deploytest

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/witan-kv/witan/internal/testutil/launch"
)

// statefulSet is what the test reads of the manifest; scripts/tests/kubeschema validates all of it.
type statefulSet struct {
	Metadata struct{ Name string }
	Spec     struct {
		Service  string `yaml:"serviceName"`
		Replicas int
		Template struct {
			Spec struct {
				Security   map[string]any `yaml:"securityContext"`
				Containers []container
			}
		}
	}
}

type container struct {
	Command, Args []string
	Env           []struct {
		Name, Value string
		From        map[string]map[string]string `yaml:"valueFrom"`
	}
	Ports     []map[string]string
	Mounts    []map[string]string `yaml:"volumeMounts"`
	Liveness  probe               `yaml:"livenessProbe"`
	Readiness probe               `yaml:"readinessProbe"`
}

type probe struct {
	Get struct{ Path, Port string } `yaml:"httpGet"`
}

type pod struct {
	name, root string
	address    string // "" while the pod is deleted
	process    *launch.Child
}

// kubelet runs the pods of the StatefulSet.
type kubelet struct {
	root      *testing.T // outlives the steps, and prints the pods' logs
	name      string     // of the StatefulSet
	namespace string
	binary    string
	imageEnv  []string
	service   string
	security  map[string]any
	container container
	pods      []*pod
	starts    int

	clientPrefix string // of the client URLs, up to the host
}

func newKubelet(t *testing.T, binary, namespace, manifests string) *kubelet {
	var set statefulSet
	decodeKind(t, manifests, "StatefulSet", &set)
	k := &kubelet{
		root: t, name: set.Metadata.Name, namespace: namespace, clientPrefix: "http://", binary: binary,
		service: set.Spec.Service, security: set.Spec.Template.Spec.Security, container: set.Spec.Template.Spec.Containers[0],
	}
	run(t, "sh", "-ec", "ip link add pods up address 02:00:00:00:00:01 type bridge; ip address add 10.244.0.254/24 dev pods")
	k.imageEnv = strings.Fields(run(t, "grep", "-oE", "ETCD_[A-Z_]+=[^ ]+", "deployments/Dockerfile"))
	syscall.Umask(0o022) // the pods' user must be able to read their files
	for range set.Spec.Replicas {
		k.addPod(t)
	}
	return k
}

// manifest returns a file of deployments/kubernetes.
func manifest(t *testing.T, name string) string {
	text, err := os.ReadFile(repository + "/deployments/kubernetes/" + name)
	must(t, err)
	return string(text)
}

// decodeKind decodes the first object of a kind in a YAML stream.
func decodeKind(t *testing.T, manifests, kind string, object any) {
	for document := range strings.SplitSeq(manifests, "\n---\n") {
		if strings.Contains(document, "\nkind: "+kind+"\n") {
			must(t, yaml.Unmarshal([]byte(document), object))
			return
		}
	}
	t.Fatalf("no %s in:\n%s", kind, manifests)
}

func (k *kubelet) addPod(t *testing.T) *pod {
	name := fmt.Sprint(k.name, "-", len(k.pods))
	p := &pod{name: name, root: "/run/" + name}
	run(t, "install", "-D", k.binary, p.root+k.container.Command[0])
	run(t, "mkdir", "-p", p.root+"/etc", p.root+"/proc", k.volume(p))
	run(t, "mount", "-t", "proc", "proc", p.root+"/proc")
	k.mountVolume(t, p)
	k.pods = append(k.pods, p)
	return p
}

// scale lists n members in the template's --initial-cluster, and starts the pods that are missing.
func (k *kubelet) scale(t *testing.T, n int) {
	var members []string
	for i := range n {
		members = append(members, fmt.Sprintf("witan-%d=http://witan-%[1]d.$(DOMAIN):2380", i))
	}
	const flag = "--initial-cluster="
	k.container.Args[slices.IndexFunc(k.container.Args, func(arg string) bool { return strings.HasPrefix(arg, flag) })] = flag + strings.Join(members, ",")
	for len(k.pods) < n {
		k.start(t, k.addPod(t))
	}
}

// runPod runs the Pod among the manifests on the volume of p, and returns its output.
func (k *kubelet) runPod(t *testing.T, manifests string, p *pod, stdin io.Reader) string {
	var job struct {
		Spec struct{ Containers []container }
	}
	decodeKind(t, manifests, "Pod", &job)
	cmd := k.command(job.Spec.Containers[0], p)
	cmd.Stdin = stdin
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

func (k *kubelet) ready(p *pod) bool {
	return p.address != "" && request(http.MethodGet, k.probeURL(p, k.container.Readiness), nil) == nil
}

func (k *kubelet) volume(p *pod) string { return p.root + k.container.Mounts[0]["mountPath"] }

// mountVolume gives the pod an empty volume, the only place where it can write.
func (k *kubelet) mountVolume(t *testing.T, p *pod) {
	run(t, "mount", "-t", "tmpfs", "-o", fmt.Sprint("mode=2775,gid=", k.security["fsGroup"]), "tmpfs", k.volume(p))
}

// mountSecret adds a file to the pod's second volume, with the owner and mode of a Secret's.
func (k *kubelet) mountSecret(t *testing.T, p *pod, file string) {
	run(t, "install", "-D", "-m", "0440", "-g", fmt.Sprint(k.security["fsGroup"]), "-t", p.root+k.container.Mounts[1]["mountPath"], file)
}

func (k *kubelet) replaceVolume(t *testing.T, pods ...*pod) {
	for _, p := range pods {
		run(t, "umount", k.volume(p))
		k.mountVolume(t, p)
	}
}

// start runs pods in parallel and waits for their liveness probes.
func (k *kubelet) start(t *testing.T, pods ...*pod) {
	for _, p := range pods {
		k.plug(t, p)
	}
	for _, p := range pods {
		p.process = launch.ForTest(k.root, k.command(k.container, p, "ip", "netns", "exec", p.name))
	}
	for _, p := range pods {
		await(t, k.probeURL(p, k.container.Liveness), nil)
	}
}

// plug gives a pod a network with a new address.
func (k *kubelet) plug(t *testing.T, p *pod) {
	k.starts++
	p.address = fmt.Sprint("10.244.0.", k.starts)
	connect(t, p.name, "pods", p.address)
	k.publishNames(t)
}

// command returns the process of a container in the root directory of p, with each $(NAME) replaced.
func (k *kubelet) command(c container, p *pod, prefix ...string) *exec.Cmd {
	command := append(prefix, "chroot", fmt.Sprintf("--userspec=%v:%v", k.security["runAsUser"], k.security["runAsGroup"]), p.root)
	env := append([]string{"PATH=" + os.Getenv("PATH")}, k.imageEnv...)
	fields := map[string]string{"metadata.name": p.name, "metadata.namespace": k.namespace}
	var known []string
	for _, v := range c.Env {
		value := strings.NewReplacer(known...).Replace(v.Value) + fields[v.From["fieldRef"]["fieldPath"]]
		known, env = append(known, "$("+v.Name+")", value), append(env, v.Name+"="+value)
	}
	for _, arg := range slices.Concat(c.Command, c.Args) {
		command = append(command, strings.NewReplacer(known...).Replace(arg))
	}
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Env = env
	return cmd
}

// delete stops pods in parallel.
func (k *kubelet) delete(t *testing.T, pods ...*pod) {
	var processes []*launch.Child
	for _, p := range pods {
		processes = append(processes, p.process)
	}
	stop(t, processes...)
	for _, p := range pods {
		k.unplug(t, p)
	}
}

// unplug removes the network of a pod whose process has ended.
func (k *kubelet) unplug(t *testing.T, p *pod) {
	run(t, "ip", "link", "delete", p.name)
	run(t, "ip", "netns", "delete", p.name)
	p.address = ""
	k.publishNames(t)
}

// publishNames writes the hosts files. Go caches them for five seconds, much as a DNS cache would.
func (k *kubelet) publishNames(t *testing.T) {
	var hosts []byte
	for _, p := range k.pods {
		if p.address != "" {
			hosts = fmt.Appendf(hosts, "%s %s.%s.%s.svc\n", p.address, p.name, k.service, k.namespace)
		}
	}
	for _, p := range k.pods {
		must(t, os.WriteFile(p.root+"/etc/hosts.new", hosts, 0o644))
		must(t, os.Rename(p.root+"/etc/hosts.new", p.root+"/etc/hosts"))
	}
}

func (k *kubelet) hostPort(p *pod, portName string) string {
	i := slices.IndexFunc(k.container.Ports, func(port map[string]string) bool { return port["name"] == portName })
	return p.address + ":" + k.container.Ports[i]["containerPort"]
}

func (k *kubelet) probeURL(p *pod, probe probe) string {
	return "http://" + k.hostPort(p, probe.Get.Port) + probe.Get.Path
}

func (k *kubelet) urls() (urls []string) {
	for _, p := range k.pods {
		urls = append(urls, k.clientPrefix+k.hostPort(p, "client"))
	}
	return urls
}
