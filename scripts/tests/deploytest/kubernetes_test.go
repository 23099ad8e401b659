//go:build e2e && linux

package deploytest

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// TestLongKubernetes does with the StatefulSet what a kubelet would: each pod is
// a process in its own network namespace and root directory, with the command
// line, environment, user, volume and probes of the manifest. A pod gets a new
// address at each start, and a hosts file stands for the headless service. The
// steps are those of docs/containers.md.
func TestLongKubernetes(t *testing.T) {
	isolated(t, buildServer, func(t *testing.T, dir string) {
		k := newKubelet(t, dir+"/witan", "shop", manifest(t, "statefulset.yaml"))
		var w writes
		var ids []string
		step(t, "first start", func(t *testing.T) {
			for i, p := range k.pods {
				k.start(t, p)
				if i == 0 && k.ready(p) {
					t.Fatal("the first pod is ready without a quorum")
				}
			}
			w.add(t, k.urls()[0])
			ids = w.verify(t, k.urls()...)
		})
		verify := func(t *testing.T, replaced ...int) {
			t.Helper()
			before := ids
			ids = w.verify(t, k.urls()...)
			wantReplaced(t, before, ids, replaced...)
		}
		step(t, "update while witan-0 is down", func(t *testing.T) {
			k.delete(t, k.pods[0])
			k.roll(t, &w, manifest(t, "poddisruptionbudget.yaml"), 0, 2, 1)
			verify(t)
		})
		step(t, "update while all pods crash", func(t *testing.T) {
			k.delete(t, k.pods...)
			k.roll(t, &w, manifest(t, "poddisruptionbudget.yaml"), 2, 1, 0)
			verify(t)
		})
		step(t, "full volumes", func(t *testing.T) {
			key := k.urls()[0] + "/v2/keys/surplus"
			fetch(t, http.MethodPut, key, "value=v")
			for _, p := range k.pods {
				var disk syscall.Statfs_t
				must(t, syscall.Statfs(k.volume(p), &disk))
				used := disk.Blocks - disk.Bfree
				// That leaves a fifth free, and a member wants a quarter of a small disk.
				run(t, "mount", "-o", fmt.Sprint("remount,nr_blocks=", used*5/4), k.volume(p))
			}
			for _, p := range k.pods {
				eventually(t, func() error {
					if request(http.MethodGet, "http://"+k.hostPort(p, "metrics")+"/readyz?include=disk", nil) == nil {
						return errors.New("the member has not noticed its full disk")
					}
					return nil
				})
				await(t, k.probeURL(p, k.container.Readiness), nil)
			}
			fetch(t, http.MethodDelete, key, "")
			for _, p := range k.pods {
				run(t, "mount", "-o", "remount,size=50%", k.volume(p))
				await(t, "http://"+k.hostPort(p, "metrics")+"/readyz?include=disk", nil)
			}
		})
		step(t, "lost volume", func(t *testing.T) {
			k.delete(t, k.pods[0])
			k.replaceVolume(t, k.pods[0])
			w.add(t, k.urls()[1])
			k.start(t, k.pods[0])
			verify(t, 0)
		})
		step(t, "scale to five and back", func(t *testing.T) {
			k.scale(t, 5)
			w.add(t, k.urls()[4])
			for n, all := 4, w.verify(t, k.urls()...); n >= 3; n-- {
				must(t, request(http.MethodDelete, k.urls()[0]+"/v2/members/"+all[n], nil))
				if p := k.pods[n].process; p.AwaitExit(t).ExitStatus() != 0 {
					t.Fatalf("the removed member has ended with %v", p.Cmd.ProcessState)
				}
				k.unplug(t, k.pods[n])
				k.pods = k.pods[:n]
			}
			k.scale(t, 3)
			verify(t)
		})
		step(t, "recover from witan-2", func(t *testing.T) {
			k.delete(t, k.pods...)
			k.runPod(t, manifest(t, "offline/recover.yaml"), k.pods[2], nil)
			k.replaceVolume(t, k.pods[0], k.pods[1])
			k.start(t, k.pods...)
			verify(t, 0, 1)
		})
		step(t, "restore", func(t *testing.T) {
			backup := run(t, "mktemp", "-p", "/run")
			run(t, "curl", "-fsS", "--noproxy", "*", "-o", backup, k.urls()[1]+"/v2/backup")
			k.delete(t, k.pods...)
			k.replaceVolume(t, k.pods...)
			in, err := os.Open(backup)
			must(t, err)
			defer in.Close()
			wantText(t, k.runPod(t, manifest(t, "offline/restore.yaml"), k.pods[0], in), "nodes restored")
			k.start(t, k.pods...)
			verify(t, 0, 1, 2)
		})
	})
}

// TestLongKubernetesSecure does the same with the manifests in secure/.
func TestLongKubernetesSecure(t *testing.T) {
	isolated(t, buildServer, func(t *testing.T, dir string) {
		k := newKubelet(t, dir+"/witan", "shop", manifest(t, "secure/statefulset.yaml"))
		run(t, "env", "-C", dir, "PATH="+dir+":"+os.Getenv("PATH"), "sh", "-ec", codeBlocks(t, "containers.md", "TLS and users under Kubernetes")[0])
		k.clientPrefix = trust(t, dir, "witan.shop.svc")
		k.mountSecret(t, k.pods[0], dir+"/root.env")
		for _, p := range k.pods {
			k.mountSecret(t, p, dir+"/cluster.key")
		}
		var w writes
		var ids []string
		start := func(t *testing.T, replaced ...int) {
			k.start(t, k.pods...)
			w.add(t, k.urls()[0])
			before := ids
			ids = w.verify(t, k.urls()...)
			wantReplaced(t, before, ids, replaced...)
			wantClosed(t, k.urls()...)
		}
		step(t, "first start", func(t *testing.T) {
			k.runPod(t, manifest(t, "secure/offline/init.yaml"), k.pods[0], nil)
			start(t)
		})
		step(t, "names in the certificates", func(t *testing.T) {
			conn, err := tls.Dial("tcp", k.hostPort(k.pods[1], "client"), trusted.Load())
			must(t, err)
			defer conn.Close()
			cert := conn.ConnectionState().PeerCertificates[0]
			for _, host := range []string{"witan", "witan-peers", "witan-1.witan-peers"} {
				for _, domain := range []string{"", ".shop", ".shop.svc", ".shop.svc.cluster.local"} {
					must(t, cert.VerifyHostname(host+domain))
				}
			}
		})
		step(t, "new addresses and a lost volume", func(t *testing.T) {
			k.delete(t, k.pods...)
			k.replaceVolume(t, k.pods[0])
			start(t, 0)
		})
		step(t, "recover from witan-2", func(t *testing.T) {
			k.delete(t, k.pods...)
			k.runPod(t, manifest(t, "offline/recover.yaml"), k.pods[2], nil)
			k.replaceVolume(t, k.pods[0], k.pods[1])
			start(t, 0, 1)
		})
		step(t, "restore", func(t *testing.T) {
			backup := fetch(t, http.MethodGet, k.urls()[1]+"/v2/backup", "")
			k.delete(t, k.pods...)
			k.replaceVolume(t, k.pods...)
			k.runPod(t, manifest(t, "secure/offline/restore.yaml"), k.pods[0], strings.NewReader(backup))
			start(t, 0, 1, 2)
		})
	})
}

func buildServer(t *testing.T, dir string) {
	run(t, "install", binaries.Binary(t, "witan"), dir)
}
