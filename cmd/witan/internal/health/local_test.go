package health

import (
	"context"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/testutil/tlsserver"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

func TestOtherMachinesAloneDoNotCount(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/down") {
			http.NotFound(w, r)
			return
		}
		fmt.Fprint(w, `{"members":[{"clientURLs":["https://a:1"]},{"clientURLs":["https://b:1"]}]}`)
	}))
	defer server.Close()
	listed, up, down := server.URL, server.URL+"/up", server.URL+"/down"
	for _, tt := range []struct{ local, byDefault, want string }{
		{listed, down, listed},
		{"https://b:1", down, listed + ",https://b:1"},
		{"", up, up},
		{"", down, down},
	} {
		o := options{endpoints: config.List{tt.byDefault}, cluster: config.List{listed}}
		found := o.findLocal(t.Context(), server.Client(), func(_ context.Context, u string) bool { return u == tt.local })
		if o.endpoints.String() != tt.want || found != (tt.want != down) {
			t.Errorf("%+v: %s, %t", tt, o.endpoints, found)
		}
	}
}

// The member on this machine needs a certificate for the host that the member list has for it.
func TestCertificateNameOfListedMember(t *testing.T) {
	ca := tlstest.NewCA(t)
	forGiven := ca.Issue("member", func(c *x509.Certificate) { c.DNSNames = nil })
	for accepted, cert := range map[bool]tlstest.Cert{true: ca.Issue("member", tlsserver.For("localhost")), false: forGiven} {
		listed := tlsserver.Start(t, cert.Certificate, http.NotFound)
		listedURL := listed.URL("localhost")
		given := tlsserver.Start(t, forGiven.Certificate, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"members":[{"clientURLs":[%q]}]}`, listedURL)
		})
		o := options{timeout: time.Minute}
		if err := o.complete([]string{"WITANCTL_ENDPOINTS=" + given.URL("127.0.0.1"), "WITANCTL_CA_FILE=" + ca.File}, nil); err != nil {
			t.Fatal(err)
		}
		o.endpoints = config.List{listedURL + "/default"} // never ask the default port, where a real member may run
		client, err := o.client()
		if err != nil {
			t.Fatal(err)
		}
		o.findLocal(t.Context(), client, func(_ context.Context, u string) bool { return u == listedURL })
		if last := o.endpoints[len(o.endpoints)-1]; last != listedURL {
			t.Fatalf("the local member is %s, want %s", last, listedURL)
		}
		_, _ = o.check(t.Context(), client, listedURL, time.Now()) // it fails either way, because the server is no member
		listed.Expect(t, accepted)
	}
}

func TestIsLocal(t *testing.T) {
	o := options{timeout: time.Minute}
	for endpoint, want := range map[string]bool{"https://127.0.1.1:1": true, "unixs:///s": true, "https://203.0.113.9:1": false, ":": false} {
		if o.isLocal(t.Context(), endpoint) != want {
			t.Errorf("%s: want %t", endpoint, want)
		}
	}
}
