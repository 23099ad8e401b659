package controlplane

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

var buildah = flag.String("buildah", "", "the `command` that has the image for kubeadm, with its options")

// machine is a control plane node without a kubelet: a network namespace and a mount namespace. Its /etc, /run and
// /var/lib are its own, so the manual's commands run unchanged. A file stands for kubeadm's ConfigMap.
type machine struct {
	*shell
	name, address string
	enter         string // the command that runs its arguments on the machine
	pod           *job
}

// machineSetUp runs in new namespaces, and keeps them until it is killed.
const machineSetUp = `
mkdir etc work lib
mount -t overlay overlay -o lowerdir=/etc,upperdir=etc,workdir=work /etc
mount --bind lib /var/lib
mount -t tmpfs tmpfs /run
ip link set lo up
echo $$
exec sleep infinity`

// startMachines returns the manual's machines cp1 to cp3, on one bridge.
func startMachines(t *testing.T, configMap string) (machines []*machine) {
	t.Helper()
	programs := t.TempDir()
	for name, target := range map[string]string{
		"witan": servers.Binary(), "witanctl": filepath.Join(*bin, "witanctl"),
		"etcdutl": filepath.Join(*bin, "test/etcdutl-3.7"), "kubeadm": kubeProgram(t, "kubeadm"),
	} {
		check(t, os.Symlink(absolute(t, target), filepath.Join(programs, name)))
	}
	kubectl := "#!/bin/sh\nexec cat " + configMap + "\n"
	check(t, os.WriteFile(filepath.Join(programs, "kubectl"), []byte(kubectl), 0o700)) //nolint:gosec // it is a program
	run(t, "ip", "link", "add", "nodes", "up", "type", "bridge")
	t.Cleanup(func() { check(t, exec.Command("ip", "link", "delete", "nodes").Run()) })

	for n := 1; n <= 3; n++ {
		dir := t.TempDir()
		m := &machine{name: fmt.Sprint("cp", n), address: fmt.Sprint("10.0.0.", n)}
		m.shell = &shell{t: t, dir: dir, env: []string{"PATH=" + programs + ":" + os.Getenv("PATH"), "HOME=" + dir}}
		m.write("set-up.sh", machineSetUp)
		holder := m.start("exec unshare --net --mount sh -e set-up.sh")
		servers.Eventually(t, func() error { return require(holder.output() != "", "no namespaces: %s", holder.Log()) })
		pid := holder.output()
		m.enter = "nsenter --net --mount --wd=" + dir + " --target " + pid
		run(t, "ip", "link", "add", m.name, "master", "nodes", "up", "type", "veth", "peer", "name", "eth0", "netns", pid)
		m.do("ip address add " + m.address + "/24 dev eth0; ip link set eth0 up; ip route add default dev eth0")
		machines = append(machines, m)
	}
	return machines
}

func require(ok bool, format string, args ...any) error {
	if ok {
		return nil
	}
	return fmt.Errorf(format, args...)
}

// inside returns a script that runs the given one on the machine.
func (m *machine) inside(script string) string {
	file, err := os.CreateTemp(m.dir, "script")
	check(m.t, err)
	check(m.t, file.Close())
	m.write(filepath.Base(file.Name()), script)
	return "exec " + m.enter + " bash -e -o pipefail " + file.Name()
}

// do runs a script on the machine, and returns its output.
func (m *machine) do(script string) string {
	m.t.Helper()
	return m.run(m.inside(script))
}

// follow runs a block of the manual, which is written for cp1, with this machine's name and address.
func (m *machine) follow(block string) {
	m.t.Helper()
	const all = "cp1=https://10.0.0.1:2380"
	m.do(strings.NewReplacer(all, all, "cp1", m.name, "10.0.0.1", m.address).Replace(block))
}

// staticPod is the part of a manifest that says how to run its container.
type staticPod struct {
	Spec struct {
		Containers []podContainer
		Volumes    []struct {
			Name     string
			HostPath struct{ Path string }
		}
	}
}

type podContainer struct {
	Image                         string
	Command                       []string
	VolumeMounts                  []struct{ Name, MountPath string }
	LivenessProbe, ReadinessProbe struct{ HTTPGet struct{ Host, Path string } }
	Ports                         []struct{ ContainerPort int }
}

const etcdManifest = "/etc/kubernetes/manifests/etcd.yaml"

func (m *machine) manifest() (pod staticPod) {
	m.t.Helper()
	check(m.t, yaml.Unmarshal([]byte(m.do("cat "+etcdManifest)), &pod))
	return pod
}

// inPod returns a script that runs a command in a new container of the manifest. etcd's image is not at hand, so its
// program runs directly on the machine.
func (m *machine) inPod(command string) string {
	m.t.Helper()
	pod := m.manifest()
	c := pod.Spec.Containers[0]
	if strings.HasPrefix(c.Image, "registry.k8s.io/etcd:") {
		return m.inside("exec " + absolute(m.t, etcdBinary()) + strings.TrimPrefix(command, "etcd"))
	}
	options := "--isolation chroot --network host"
	for _, volume := range pod.Spec.Volumes {
		for _, mount := range c.VolumeMounts {
			if mount.Name == volume.Name {
				options += " --volume " + volume.HostPath.Path + ":" + mount.MountPath
			}
		}
	}
	return m.inside(fmt.Sprintf("container=$(%[1]s from --pull-never %s)\nexec %[1]s run %[3]s $container -- %s", *buildah, c.Image, options, command))
}

// startPod starts what the manifest says, as the kubelet would.
func (m *machine) startPod() {
	m.t.Helper()
	pod := m.start(m.inPod(strings.Join(m.manifest().Spec.Containers[0].Command, " ")))
	m.pod = &pod
}

// stopPod sends SIGTERM to the member, and waits until it has exited.
func (m *machine) stopPod() {
	m.t.Helper()
	m.do(`kill "$(ss -Hltnp 'sport = 2381' | grep -oP 'pid=\K\d+')"`)
	_, err := m.pod.Wait(servers.Context(m.t))
	check(m.t, err)
}

// awaitProbes waits until the member passes the manifest's probes.
func (m *machine) awaitProbes() {
	m.t.Helper()
	c := m.manifest().Spec.Containers[0]
	for _, get := range []struct{ Host, Path string }{c.LivenessProbe.HTTPGet, c.ReadinessProbe.HTTPGet} {
		probe := m.inside(fmt.Sprintf("curl -fsS http://%s:%d%s", get.Host, c.Ports[0].ContainerPort, get.Path))
		servers.Eventually(m.t, func() error {
			_, err := m.try(probe)
			return require(err == nil, "%s: %w\n%s", m.name, err, m.pod.Log())
		})
	}
}
