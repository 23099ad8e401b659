package controlplane

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
	"github.com/witan-kv/witan/scripts/internal/sandbox"
	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

var kubePath = flag.String("kube-path", "", "the `directories` with Kubernetes' programs and helm, as in $PATH")

// kubePatience limits the waits for Kubernetes' programs, which are slow to start and wait on timers of their own.
const kubePatience = 5 * time.Minute

// fields is a JSON object.
type fields = map[string]any

// needKubernetes skips the test without -kube-path. It fails the test if Kubernetes could reach another machine.
func needKubernetes(t *testing.T) {
	t.Helper()
	if *kubePath == "" {
		t.Skip("it needs Kubernetes' programs: run make kube-apiserver")
	}
	check(t, sandbox.CheckOnlyLoopback())
}

// kubeProgram returns the path of a program in -kube-path.
func kubeProgram(t *testing.T, name string) string {
	t.Helper()
	for _, dir := range filepath.SplitList(*kubePath) {
		if path, err := exec.LookPath(filepath.Join(dir, name)); err == nil {
			return path
		}
	}
	t.Fatalf("-kube-path has no %s", name)
	return ""
}

func etcdBinary() string { return filepath.Join(*bin, "test/etcd-3.7") }

// onEtcdThenWitan runs a test on etcd first. If it fails there, the test is at fault, and witan is not tried.
func onEtcdThenWitan(t *testing.T, test func(t *testing.T, binary string)) {
	t.Helper()
	needKubernetes(t)
	if t.Run("etcd", func(t *testing.T) { test(t, etcdBinary()) }) {
		t.Run("witan", func(t *testing.T) { test(t, servers.Binary()) })
	}
}

// kubeOptions has what the tests set differently.
type kubeOptions struct {
	apiFlags   []string // they override the usual ones
	storeFlags []string // beside kubeadm's
	nodes      int

	// managers is the number of controller managers. With one, its lease and the scheduler's outlast every outage.
	managers int
}

// kubernetes is a real control plane. Nothing restarts its programs, so each must survive what a test does.
type kubernetes struct {
	*controlPlane
	admin      tlstest.Cert
	apiCommand []string
	apiProcess *launch.Child
	managers   []*launch.Child
	scheduler  *launch.Child
}

// startKubernetes starts three members that run binary, the programs of the control plane, and imitated nodes.
func startKubernetes(t *testing.T, binary string, options kubeOptions) *kubernetes {
	t.Helper()
	k := &kubernetes{controlPlane: &controlPlane{cluster: startCluster(t, binary, options.storeFlags...), t: t}}
	k.admin = k.ca.Issue("admin", tlstest.ClientOnly, func(c *x509.Certificate) {
		c.Subject.Organization = []string{"system:masters"}
	})
	address := freeport.Address(t)
	transport := &http.Transport{TLSClientConfig: k.ca.ClientConfig(k.admin), ForceAttemptHTTP2: true}
	k.server = &apiServer{url: "https://" + address, client: &http.Client{Transport: transport}}
	k.apiCommand = slices.Concat([]string{kubeProgram(t, "kube-apiserver")}, k.apiFlags(address), options.apiFlags)
	k.apiProcess = launch.ForTest(t, k.apiCmd())
	k.awaitAPIServer()

	lease := kubePatience
	if options.managers > 1 {
		lease = 45 * time.Second // a test waits for it to expire
	}
	for range options.managers {
		k.managers = append(k.managers, k.startController("kube-controller-manager", lease,
			"--root-ca-file="+k.ca.File, "--flex-volume-plugin-dir="+t.TempDir()))
	}
	k.scheduler = k.startController("kube-scheduler", kubePatience)
	startNodes(t, k.server, options.nodes)
	k.await(func() error { // pods are rejected until the controller manager has created this
		_, err := k.server.get(t.Context(), "/api/v1/namespaces/default/serviceaccounts/default")
		return err
	})
	return k
}

func (k *kubernetes) apiFlags(address string) []string {
	t := k.t
	host, port, err := net.SplitHostPort(address)
	check(t, err)
	serving, signing := k.ca.Issue("kube-apiserver"), k.ca.Issue("service accounts")
	public, err := x509.MarshalPKIXPublicKey(signing.Leaf.PublicKey)
	check(t, err)
	publicFile := writeTemp(t, string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public})))
	return append(k.storageFlags(),
		"--bind-address="+host, "--secure-port="+port,
		"--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
		"--tls-cert-file="+serving.File, "--tls-private-key-file="+serving.KeyFile, "--client-ca-file="+k.ca.File,
		"--authorization-mode=Node,RBAC", "--service-cluster-ip-range=10.96.0.0/12",
		"--service-account-issuer=https://kubernetes.default.svc.cluster.local",
		"--service-account-key-file="+publicFile, "--service-account-signing-key-file="+signing.KeyFile,
		"--encryption-provider-config="+writeTemp(t, encryptionConfig()),
		"--etcd-compaction-interval=5s")
}

// encryptedPrefix begins the stored value of each Secret.
const encryptedPrefix = "k8s:enc:secretbox:v1:test:"

func encryptionConfig() string {
	key := make([]byte, 32)
	rand.Read(key)
	return fmt.Sprintf(`
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
      - secretbox: {keys: [{name: test, secret: %s}]}
`, base64.StdEncoding.EncodeToString(key))
}

func (k *kubernetes) apiCmd() *exec.Cmd {
	cmd := exec.Command(k.apiCommand[0], k.apiCommand[1:]...)
	cmd.Env = []string{"KUBE_WATCHCACHE_CONSISTENCY_CHECKER=true"} // exit if the cache differs from the store
	return cmd
}

// startController starts a program that works only while it holds a Lease.
func (k *kubernetes) startController(name string, lease time.Duration, flags ...string) *launch.Child {
	cmd := exec.Command(kubeProgram(k.t, name), append(flags,
		"--kubeconfig="+k.kubeconfig(k.t, "default"), "--secure-port=0", "--kube-api-qps=100", "--kube-api-burst=200",
		"--leader-elect=true", fmt.Sprint("--leader-elect-lease-duration=", lease),
		fmt.Sprint("--leader-elect-renew-deadline=", lease-5*time.Second))...)
	cmd.Env = []string{}
	return launch.ForTest(k.t, cmd)
}

// kubeconfig returns the path of a new file with the administrator's credentials.
func (k *kubernetes) kubeconfig(t *testing.T, namespace string) string {
	return writeTemp(t, fmt.Sprintf(`
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: %q, certificate-authority: %q}}]
users: [{name: admin, user: {client-certificate: %q, client-key: %q}}]
contexts: [{name: test, context: {cluster: test, user: admin, namespace: %q}}]
current-context: test
`, k.server.url, k.ca.File, k.admin.File, k.admin.KeyFile, namespace))
}

// withoutAPIServer stops the API server, calls action, and starts the server again.
func (k *kubernetes) withoutAPIServer(action func()) {
	k.t.Helper()
	k.apiProcess.Stop(k.t, syscall.SIGKILL) // after SIGTERM, it would wait a minute for its watchers
	action()
	k.apiProcess.Restart(k.t, k.apiCmd())
	k.awaitAPIServer()
}

// awaitAPIServer waits until /readyz succeeds.
func (k *kubernetes) awaitAPIServer() {
	k.t.Helper()
	k.await(func() error { return k.server.ready(k.t.Context()) })
}

// await polls until condition returns nil. It fails at once if a program of the control plane has exited.
func (k *kubernetes) await(condition func() error) {
	k.t.Helper()
	check(k.t, poll.For(kubePatience, func() error {
		for _, p := range append([]*launch.Child{k.apiProcess, k.scheduler}, k.managers...) {
			if p != nil && p.Exited() {
				k.t.Fatalf("%s has exited: %v", filepath.Base(p.Cmd.Path), p.Cmd.ProcessState)
			}
		}
		return condition()
	}))
}

// ownObjects is apiServer.resource without the objects that Kubernetes itself creates in the namespace.
func (k *kubernetes) ownObjects(plural string) resource {
	r := k.server.resource(plural)
	r.fields = "metadata.name!=kube-root-ca.crt"
	if plural == "events" {
		r.fields = "involvedObject.kind="
	}
	return r
}

// addWorkloads prepares clients for underLoad.
func (k *kubernetes) addWorkloads(plurals ...string) {
	for _, plural := range plurals {
		k.workloads = append(k.workloads, newWorkload(k.t, k.ownObjects(plural)))
	}
}

// get reads an object of any kind.
func (s *apiServer) get(ctx context.Context, path string) (o fields, err error) {
	err = call(ctx, s.client, http.MethodGet, s.url+path, nil, &o)
	return o, err
}

// send makes a request whose response does not matter.
func (s *apiServer) send(ctx context.Context, method, path string, body fields) error {
	return call(ctx, s.client, method, s.url+path, body, nil)
}

// create creates an object unless it exists, so that the caller can repeat it after an error.
func (s *apiServer) create(ctx context.Context, path string, body fields) error {
	if err := s.send(ctx, http.MethodPost, path, body); !hasCode(err, http.StatusConflict) {
		return err
	}
	return nil
}

// writeTemp returns the path of a new file with this text.
func writeTemp(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	check(t, os.WriteFile(path, []byte(strings.TrimPrefix(text, "\n")), 0o600))
	return path
}
