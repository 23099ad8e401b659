//go:build e2e && linux

package deploytest

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"
)

// trusted is how request verifies members. A process tests at most one cluster with TLS.
var trusted atomic.Pointer[tls.Config]

// trust reads the files that `witan init` wrote to dir, and returns "https://root:PASSWORD@".
// Certificates must be valid for serverName, or for the URL's host if that is empty.
func trust(t *testing.T, dir, serverName string) string {
	ca, err := os.ReadFile(dir + "/ca.crt")
	must(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	trusted.Store(&tls.Config{RootCAs: roots, ServerName: serverName, MinVersion: tls.VersionTLS12})
	password := run(t, "env", "-C", dir, "sh", "-ec", `. ./root.env; echo "$WITANCTL_PASSWORD"`)
	return "https://" + url.UserPassword("root", password).String() + "@"
}

// wantClosed fails unless both APIs reject a read without the password that is in the members' URLs.
func wantClosed(t *testing.T, members ...string) {
	t.Helper()
	for _, member := range members {
		_, address, _ := strings.Cut(member, "@")
		for _, path := range []string{"/v2/keys/key0", "/v3/keys/key0"} {
			wantText(t, fmt.Sprint(request(http.MethodGet, "https://"+address+path, nil)), "401 Unauthorized")
		}
	}
}
