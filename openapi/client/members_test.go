package client_test

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/tlsserver"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
	"github.com/witan-kv/witan/openapi/client"
)

// After Sync, a member needs a certificate for the host of its own client URL. One for the host that
// has sent the member list is not enough.
func TestSyncChecksCertificateName(t *testing.T) {
	t.Parallel()
	ca := tlstest.NewCA(t)
	forAddress := ca.Issue("member", func(c *x509.Certificate) { c.DNSNames = nil })
	forName := ca.Issue("member", tlsserver.For("localhost"))
	for accepted, cert := range map[bool]tlstest.Cert{true: forName, false: forAddress} {
		listed := tlsserver.Start(t, cert.Certificate, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"members":[]}`) })
		given := tlsserver.Start(t, forAddress.Certificate, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"members":[{"clientURLs":[%q]}]}`, listed.URL("localhost"))
		})
		c, err := client.New(client.Config{
			Endpoints: []string{given.URL("127.0.0.1")}, TLS: ca.ClientConfig(ca.Issue("user")), Username: "root", Password: "secret",
		})
		wantError(t, err, nil)
		t.Cleanup(c.Close)
		wantError(t, c.Sync(t.Context()), nil)
		if _, err := c.Members(t.Context()); (err == nil) != accepted {
			t.Errorf("with a certificate for %v%v: %v", cert.Leaf.DNSNames, cert.Leaf.IPAddresses, err)
		}
		listed.Expect(t, accepted)
	}
}
