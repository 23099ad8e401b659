//go:build e2e && linux

package clienttest

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/scripts/internal/drivers"
)

// newOpenSSLSite starts one member with certificates from plain openssl commands, which add no key usage. The CA root
// has signed the CA issuing, which has signed server and client. The CA other has signed foreign.
func newOpenSSLSite(t *testing.T, flags ...string) secureSite {
	url := "https://" + freeport.Address(t)
	peer := "http://" + freeport.Address(t)
	s := secureSite{t: t, dir: t.TempDir(), urls: []string{url}}
	s.shell(`create() {
			name=$1; shift
			openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name -keyout $name.key -out $name.crt "$@"
		}
		leaf() { create $1 -CA $2.crt -CAkey $2.key -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1; }
		create root
		create issuing -CA root.crt -CAkey root.key
		create sibling -CA root.crt -CAkey root.key
		create other
		leaf server issuing
		leaf client issuing
		leaf foreign other
		cat server.crt issuing.crt >chain.crt`)
	cmd := exec.Command(binaries.Binary(t, "witan"), append(flags,
		"--name", "a", "--data-dir", "a", "--cert-file", "chain.crt", "--key-file", "server.key", "--initial-cluster", "a="+peer,
		"--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer)...)
	cmd.Dir = s.dir
	launch.ForTest(t, cmd)
	s.shell("curl -fsS --noproxy '*' --cacert root.crt --cert client.crt --key client.key --retry 60 --retry-delay 1 --retry-all-errors " + url + "/readyz")
	return s
}

// The libraries trust the same CA files as witanctl.
func TestE2ECAFiles(t *testing.T) {
	t.Parallel()
	s := newOpenSSLSite(t)
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		p := startProgram(t, l)
		for file, kind := range map[string]string{"root.crt": "", "issuing.crt": "", "sibling.crt": "Certificate", "other.crt": "Certificate"} {
			p.do("open", args{"endpoints": s.urls, "ca_file": filepath.Join(s.dir, file)}).ok()
			p.doOnceConnected("set", args{"key": "/k", "value": file}, kind)
		}
	})
}

// A client that the member rejects must not start as if there were an outage.
func TestE2ERejectedClientCertificate(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"TLS1.2", "TLS1.3"} {
		t.Run(version, func(t *testing.T) {
			s := newOpenSSLSite(t, "--tls-max-version", version, "--client-cert-auth", "--trusted-ca-file", "issuing.crt")
			identity := func(name string) args {
				return args{"cert_file": filepath.Join(s.dir, name+".crt"), "key_file": filepath.Join(s.dir, name+".key")}
			}
			anonymous := args{"endpoints": s.urls, "ca_file": filepath.Join(s.dir, "root.crt")}
			eachLanguage(t, func(t *testing.T, l drivers.Language) {
				p := startProgram(t, l)
				cached := args{"key": "/app", "cache": filepath.Join(t.TempDir(), "cache")}
				p.do("open", merged(anonymous, identity("client"))).ok()
				p.doOnceConnected("set", args{"key": "/app/color", "value": "blue"}, "")
				p.do("settings", cached).ok()
				for _, options := range []args{merged(anonymous, identity("foreign")), anonymous} {
					p.do("open", options).ok()
					p.do("settings", cached).fails("Certificate")
					p.do("register", args{"name": "web", "address": "a:1"}).fails("Certificate")
				}
			})
		})
	}
}
