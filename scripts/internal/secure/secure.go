// Package secure has the certificates and users of clusters that run with --secure.
// One process uses the same ones for all its clusters, and for https URLs only.
package secure

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// The credentials of v2's workload. On that API the harness itself authenticates as root, by certificate.
const (
	User     = "worker"
	Password = "torture"
)

// RootPassword returns the password of root, which is the same for both APIs.
var RootPassword = sync.OnceValue(rand.Text)

// Each certificate is its own CA, and comes with its key, in PEM.
var (
	clientPEM = sync.OnceValue(func() []byte { return selfSigned("root") })
	peerPEM   = sync.OnceValue(func() []byte { return selfSigned("peer") })
)

// HTTPClient returns the shared client for the requests of the harness.
var HTTPClient = sync.OnceValue(func() *http.Client {
	return &http.Client{Transport: &http.Transport{TLSClientConfig: ClientTLS(), IdleConnTimeout: time.Minute}}
})

// ClientTLS returns the settings for client ports.
func ClientTLS() *tls.Config { return config(clientPEM()) }

// PeerTLS returns the settings for either end of a connection between members.
func PeerTLS() *tls.Config { return config(peerPEM()) }

// Flags writes the certificates into dir and returns the flags for a member.
func Flags(dir string) ([]string, error) {
	flags, err := TLSFlags(dir)
	return append([]string{"--bcrypt-cost=4"}, flags...), err
}

// TLSFlags is the part of Flags that etcd understands too.
func TLSFlags(dir string) (flags []string, _ error) {
	for prefix, text := range map[string][]byte{"": clientPEM(), "peer-": peerPEM()} {
		file, ca, p := filepath.Join(dir, prefix+"tls.pem"), filepath.Join(dir, prefix+"trusted.pem"), "--"+prefix
		cert, _ := pem.Decode(text) // etcd rejects a key among its CAs
		if err := errors.Join(os.WriteFile(file, text, 0o600), os.WriteFile(ca, pem.EncodeToMemory(cert), 0o600)); err != nil {
			return nil, err
		}
		flags = append(flags, p+"cert-file", file, p+"key-file", file, p+"trusted-ca-file", ca, p+"client-cert-auth")
	}
	return flags, nil
}

// KeyFlags is like Flags for members with a cluster key. dir is then good for witan init --from.
func KeyFlags(dir string, key []byte) ([]string, error) {
	keyFile, file, env := filepath.Join(dir, "cluster.key"), filepath.Join(dir, "tls.pem"), filepath.Join(dir, "root.env")
	for name, text := range map[string][]byte{keyFile: key, file: clientPEM(), env: []byte("export WITANCTL_PASSWORD=" + RootPassword())} {
		if err := os.WriteFile(name, text, 0o600); err != nil {
			return nil, err
		}
	}
	return []string{"--cluster-key", keyFile, "--bcrypt-cost=4", "--cert-file", file, "--key-file", file, "--trusted-ca-file", file, "--client-cert-auth"}, nil
}

// GatewayFlags returns what a gateway needs beside Flags: the certificate with which it forwards requests.
func GatewayFlags(dir string) []string {
	file := filepath.Join(dir, "tls.pem")
	return []string{"--client-cert-file", file, "--client-key-file", file}
}

// EnableAuth makes the users and turns v2's authentication on, through the member at base.
func EnableAuth(ctx context.Context, base string) error {
	for _, step := range [][2]string{
		{"users/root", `{"user":"root","password":"` + RootPassword() + `"}`},
		{"roles/keys", `{"role":"keys","permissions":{"kv":{"read":["/*"],"write":["/*"]}}}`},
		{"users/" + User, `{"user":"` + User + `","password":"` + Password + `","roles":["keys"]}`},
		{"enable", ""},
	} {
		if err := put(ctx, base+"/v2/auth/"+step[0], step[1]); err != nil {
			return err
		}
	}
	return nil
}

// put repeats a change of users while it times out, as it may on a disk that stalls. A conflict means that the
// change is made: by an earlier attempt, or without the confirmation of a slow member.
func put(ctx context.Context, url, body string) error {
	const attempts = 10
	for attempt := 1; ; attempt++ {
		req, err := http.NewRequestWithContext(ctx, http.MethodPut, url, strings.NewReader(body))
		if err != nil {
			return err
		}
		req.Header.Set("Content-Type", "application/json")
		resp, err := HTTPClient().Do(req)
		if err != nil {
			return err
		}
		switch resp.Body.Close(); {
		case resp.StatusCode <= http.StatusCreated, resp.StatusCode == http.StatusConflict:
			return nil
		case resp.StatusCode < http.StatusInternalServerError, attempt == attempts:
			return fmt.Errorf("secure: PUT %s: %s", url, resp.Status)
		}
	}
}

func config(text []byte) *tls.Config {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(text)
	return &tls.Config{
		Certificates: []tls.Certificate{must(tls.X509KeyPair(text, text))}, MinVersion: tls.VersionTLS12,
		RootCAs: pool, ServerName: "127.0.0.1", ClientCAs: pool, ClientAuth: tls.RequireAndVerifyClientCert,
	}
}

func selfSigned(name string) []byte {
	_, key, _ := ed25519.GenerateKey(nil) // the system's randomness does not fail
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, DNSNames: []string{"localhost"}, IPAddresses: []net.IP{{127, 0, 0, 1}},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
	}
	cert := must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(key))})...)
}

// must panics on an error. It is for calls whose input this package has generated.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
