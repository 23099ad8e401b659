//go:build e2e && linux

package deploytest

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v4"
)

const namespace = "shop"

// TestE2EKubernetes does with the StatefulSet what a kubelet would: each pod is
// a process in its own network namespace and root directory, with the command
// line, environment, user, volume and probes of the manifest. A pod gets a new
// address at each start, and a hosts file stands for the headless service.
func TestE2EKubernetes(t *testing.T) {
	isolated(t, func(t *testing.T, dir string) {
		run(t, "make", "build")
		run(t, "install", "bin/witan", dir)
	}, func(t *testing.T, dir string) {
		k := newKubelet(t, dir+"/witan")
		var w writes
		var ids []string
		step(t, "ordered start", func(t *testing.T) {
			for i, p := range k.pods {
				k.start(t, p)
				if i > 0 {
					await(t, k.probeURL(p, k.container.Readiness), nil)
				} else if request(http.MethodGet, k.probeURL(p, k.container.Readiness), nil) == nil {
					t.Fatal("the first pod is ready without a quorum")
				}
			}
			w.add(t, k.urls()[0])
			ids = w.verify(t, k.urls()...)
		})
		step(t, "rolling restart", func(t *testing.T) {
			for i, p := range slices.Backward(k.pods) {
				k.delete(t, p)
				w.add(t, k.urls()[(i+1)%len(k.pods)])
				k.start(t, p)
				await(t, k.probeURL(p, k.container.Readiness), nil)
			}
			wantReplaced(t, ids, w.verify(t, k.urls()...))
		})
		step(t, "lost volume", func(t *testing.T) {
			k.delete(t, k.pods[0])
			run(t, "umount", k.volume(k.pods[0]))
			k.mountVolume(t, k.pods[0])
			w.add(t, k.urls()[1])
			k.start(t, k.pods[0])
			wantReplaced(t, ids, w.verify(t, k.urls()...), 0)
		})
	})
}

// statefulSet is what the test reads of the manifest; scripts/kubeschema validates all of it.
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
	log        *os.File
	process    *exec.Cmd
}

type kubelet struct {
	service   string
	security  map[string]any
	container container
	pods      []*pod
	starts    int
}

func newKubelet(t *testing.T, binary string) *kubelet {
	text, err := os.ReadFile(repository + "/deployments/kubernetes/statefulset.yaml")
	must(t, err)
	var set statefulSet
	must(t, yaml.Unmarshal(text, &set))
	k := &kubelet{service: set.Spec.Service, security: set.Spec.Template.Spec.Security, container: set.Spec.Template.Spec.Containers[0]}
	run(t, "sh", "-ec", "ip link add pods up address 02:00:00:00:00:01 type bridge; ip address add 10.244.0.254/24 dev pods")
	syscall.Umask(0o022) // the pods' user must be able to read their files
	for i := range set.Spec.Replicas {
		name := fmt.Sprint(set.Metadata.Name, "-", i)
		p := &pod{name: name, root: "/run/" + name, log: logFile(t, name)}
		run(t, "install", "-D", binary, p.root+k.container.Command[0])
		run(t, "mkdir", "-p", p.root+"/etc", p.root+"/proc", k.volume(p))
		run(t, "mount", "-t", "proc", "proc", p.root+"/proc")
		k.mountVolume(t, p)
		k.pods = append(k.pods, p)
	}
	return k
}

func (k *kubelet) volume(p *pod) string { return p.root + k.container.Mounts[0]["mountPath"] }

// mountVolume gives the pod an empty volume, the only place where it can write.
func (k *kubelet) mountVolume(t *testing.T, p *pod) {
	run(t, "mount", "-t", "tmpfs", "-o", fmt.Sprint("mode=2775,gid=", k.security["fsGroup"]), "tmpfs", k.volume(p))
}

// start runs the pod and waits for its liveness probe.
func (k *kubelet) start(t *testing.T, p *pod) {
	k.starts++
	p.address = fmt.Sprint("10.244.0.", k.starts)
	run(t, "sh", "-ec", fmt.Sprintf(`ip netns add %[1]s
		ip link add %[1]s up master pods type veth peer name eth0 netns %[1]s
		ip -n %[1]s address add %[2]s/24 dev eth0
		ip -n %[1]s link set eth0 up
		ip -n %[1]s link set lo up`, p.name, p.address))
	k.publishNames(t)

	user := fmt.Sprintf("--userspec=%v:%v", k.security["runAsUser"], k.security["runAsGroup"])
	command, env := k.expand(p)
	p.process = exec.Command("ip", append([]string{"netns", "exec", p.name, "chroot", user, p.root}, command...)...)
	p.process.Env, p.process.Stderr = append(env, "PATH="+os.Getenv("PATH")), p.log
	must(t, p.process.Start())
	await(t, k.probeURL(p, k.container.Liveness), nil)
}

// expand returns the pod's command line and environment with each $(NAME) replaced.
func (k *kubelet) expand(p *pod) (command, env []string) {
	fields := map[string]string{"metadata.name": p.name, "metadata.namespace": namespace}
	var known []string
	for _, v := range k.container.Env {
		value := strings.NewReplacer(known...).Replace(v.Value) + fields[v.From["fieldRef"]["fieldPath"]]
		known, env = append(known, "$("+v.Name+")", value), append(env, v.Name+"="+value)
	}
	for _, arg := range slices.Concat(k.container.Command, k.container.Args) {
		command = append(command, strings.NewReplacer(known...).Replace(arg))
	}
	return command, env
}

func (k *kubelet) delete(t *testing.T, p *pod) {
	stop(t, p.process)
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
			hosts = fmt.Appendf(hosts, "%s %s.%s.%s.svc\n", p.address, p.name, k.service, namespace)
		}
	}
	for _, p := range k.pods {
		must(t, os.WriteFile(p.root+"/etc/hosts.new", hosts, 0o644))
		must(t, os.Rename(p.root+"/etc/hosts.new", p.root+"/etc/hosts"))
	}
}

func (k *kubelet) url(p *pod, portName string) string {
	i := slices.IndexFunc(k.container.Ports, func(port map[string]string) bool { return port["name"] == portName })
	return "http://" + p.address + ":" + k.container.Ports[i]["containerPort"]
}

func (k *kubelet) probeURL(p *pod, probe probe) string {
	return k.url(p, probe.Get.Port) + probe.Get.Path
}

func (k *kubelet) urls() (urls []string) {
	for _, p := range k.pods {
		urls = append(urls, k.url(p, "client"))
	}
	return urls
}
