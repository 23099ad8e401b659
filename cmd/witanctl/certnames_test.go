package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/net/dns/dnsmessage"
	"google.golang.org/grpc"

	"github.com/witan-kv/witan/internal/clusterkey"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/internal/testutil/tlsserver"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

const (
	srvDomain  = "domain.test" // what the user gives to --discovery-srv
	srvTarget  = "target.test" // the host in that domain's SRV records
	givenHost  = "given.test"  // what the user gives to --endpoints
	listedHost = "listed.test" // the host of a client URL in the member list

	nameServerVariable = "TEST_NAME_SERVER"
)

// DNS is not authenticated. Whoever forges an SRV record can name a host for which they have a valid
// certificate, so the certificate must be for the domain, unless the user has chosen to trust DNS.
func TestCertificateNameAfterSRVLookup(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	a := newAuthorities(t)
	for _, tt := range []struct{ line, accepted, rejected string }{
		{"get /k -D domain.test --ca-file ca.crt -u root:secret", srvDomain, srvTarget},
		{"get /k -D domain.test --ca-file ca.crt --no-sync", srvDomain, srvTarget},
		{"get /k -D domain.test --cluster-key cluster.key", srvDomain, srvTarget},
		{"status -D domain.test --ca-file ca.crt", srvDomain, srvTarget},
		{"get /k -D domain.test --ca-file ca.crt --insecure-discovery", srvTarget, srvDomain},
		{"get /k -D domain.test --cluster-key cluster.key --insecure-discovery", srvTarget, srvDomain},

		// As in etcdctl v3, --insecure-discovery is the default.
		{"v3 get k -d domain.test --cacert ca.crt --user root:secret", srvTarget, srvDomain},
		{"v3 get k -d domain.test --cluster-key cluster.key", srvTarget, srvDomain},
		{"v3 put k v --discovery-srv domain.test --cacert ca.crt", srvTarget, srvDomain},

		{"v3 get k -d domain.test --cacert ca.crt --insecure-discovery=false", srvDomain, srvTarget},
		{"v3 tree -D domain.test --ca-file ca.crt", srvDomain, srvTarget},
		{"--api 3 env /app -D domain.test --ca-file ca.crt --once -- /bin/sh", srvDomain, srvTarget},
		{"--api 3 env /app -D domain.test --ca-file ca.crt --insecure-discovery --once -- /bin/sh", srvTarget, srvDomain},

		// srv_domain in confd.toml trusts DNS, as it does in confd.
		{"template --confdir . --once", srvTarget, srvDomain},
	} {
		for names, accepted := range map[string]bool{tt.accepted: true, tt.rejected: false} {
			t.Run(tt.line+" with "+names, func(t *testing.T) {
				server := tlsserver.Start(t, a.issue(t, tt.line, names), fakeMember(""))
				out := a.run(t, tt.line, server)
				server.Expect(t, accepted)
				lacksDomain := !accepted && tt.accepted == srvDomain
				if strings.Contains(out, "--insecure-discovery") != lacksDomain {
					t.Error("the error must name --insecure-discovery if, and only if, the certificate lacks the domain")
				}
			})
		}
	}
}

// A member that witanctl finds in the member list needs a certificate for the host of its client URL. After
// --discovery-srv, it needs one for the domain instead, unless the user trusts DNS.
func TestCertificateNameOfListedMember(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	a := newAuthorities(t)
	for _, tt := range []struct{ line, first, accepted, rejected string }{
		{"get /k --endpoints $URL --ca-file ca.crt -u root:secret", givenHost, listedHost, givenHost},
		{"get /k --endpoints $URL --cluster-key cluster.key", givenHost, listedHost, givenHost},
		{"status --endpoints $URL --ca-file ca.crt", givenHost, listedHost, givenHost},
		{"doctor --endpoints $URL --ca-file ca.crt", givenHost, listedHost, givenHost},
		{"cluster-health --endpoints $URL --ca-file ca.crt", givenHost, listedHost, givenHost},
		{"--api 2 endpoint health --cluster --endpoints $URL --ca-file ca.crt", givenHost, listedHost, givenHost},
		{"v3 endpoint status --cluster --endpoints $URL --cacert ca.crt", givenHost, listedHost, givenHost},
		{"v3 endpoint health --cluster --endpoints $URL --cluster-key cluster.key", givenHost, listedHost, givenHost},

		{"get /k -D domain.test --ca-file ca.crt -u root:secret", srvDomain, srvDomain, listedHost},
		{"cluster-health -D domain.test --ca-file ca.crt", srvDomain, srvDomain, listedHost},
		{"get /k -D domain.test --ca-file ca.crt --insecure-discovery", srvTarget, listedHost, srvTarget},
		{"v3 endpoint status --cluster -d domain.test --cacert ca.crt", srvTarget, listedHost, srvTarget},
		{"v3 endpoint status --cluster -d domain.test --cacert ca.crt --insecure-discovery=false", srvDomain, srvDomain, listedHost},
	} {
		for names, accepted := range map[string]bool{tt.accepted: true, tt.rejected: false} {
			t.Run(tt.line+" with "+names, func(t *testing.T) {
				listed := tlsserver.Start(t, a.issue(t, tt.line, names), fakeMember(""))
				first := tlsserver.Start(t, a.issue(t, tt.line, tt.first), fakeMember(listed.URL(listedHost)))
				a.run(t, tt.line, first)
				first.Expect(t, true)
				listed.Expect(t, accepted)
			})
		}
	}
}

// authorities has a CA and a cluster key, and a directory with their files in which witanctl runs.
type authorities struct {
	ca  *tlstest.CA
	key *clusterkey.Key
	dir string
}

func newAuthorities(t *testing.T) authorities {
	key, err := clusterkey.New()
	must(t, err)
	a := authorities{ca: tlstest.NewCA(t), key: key, dir: t.TempDir()}
	keyText, err := key.Encode()
	must(t, err)
	caText, err := os.ReadFile(a.ca.File)
	must(t, err)
	for name, text := range map[string]string{
		"ca.crt": string(caText), "cluster.key": string(keyText),
		"confd.toml":       "srv_domain = 'domain.test'\nscheme = 'https'\nclient_cakeys = 'ca.crt'",
		"conf.d/k.toml":    "[template]\nsrc = 'k.tmpl'\ndest = 'k.out'\nkeys = ['/k']",
		"templates/k.tmpl": `{{getv "/k"}}`,
	} {
		path := filepath.Join(a.dir, name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		must(t, os.WriteFile(path, []byte(text), 0o600))
	}
	return a
}

// issue returns a certificate for the space-separated hosts, from the authority that a command line trusts.
func (a authorities) issue(t *testing.T, line, hosts string) tls.Certificate {
	if !strings.Contains(line, "--cluster-key") {
		return a.ca.Issue("member", tlsserver.For(strings.Fields(hosts)...)).Certificate
	}
	cert, err := a.key.Clients.Issue(clusterkey.Server(strings.Fields(hosts)), time.Now(), time.Hour)
	must(t, err)
	return *cert
}

// run runs witanctl. Both $URL and the SRV records lead to first. It returns the output and ignores
// the exit status, because most commands fail at a fake member even if they trust it.
func (a authorities) run(t *testing.T, line string, first *tlsserver.Server) string {
	cmd := exec.CommandContext(t.Context(), "witanctl", strings.Fields(strings.ReplaceAll(line, "$URL", first.URL(givenHost)))...)
	cmd.Dir, cmd.Env = a.dir, append(testEnv(), nameServerVariable+"="+startNameServer(t, first.Port))
	out, err := cmd.CombinedOutput()
	t.Logf("%v\n%s", err, out)
	return string(out)
}

// fakeMember lists one member with clientURL through both APIs, and declines requests for keys so that
// witanctl turns to that member. Without a clientURL, it knows no route.
func fakeMember(clientURL string) http.HandlerFunc {
	calls := grpc.NewServer()
	pb.RegisterClusterServer(calls, &memberLister{clientURL: clientURL})
	return func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Content-Type") == "application/grpc":
			calls.ServeHTTP(w, r)
		case clientURL == "":
			http.NotFound(w, r)
		case r.URL.Path == "/v2/members":
			fmt.Fprintf(w, `{"members":[{"id":"1","name":"listed","clientURLs":[%q]}]}`, clientURL)
		default:
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}
}

type memberLister struct {
	pb.UnimplementedClusterServer
	clientURL string
}

func (l *memberLister) MemberList(context.Context, *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	return &pb.MemberListResponse{Members: []*pb.Member{{ID: 1, Name: "listed", ClientURLs: []string{l.clientURL}}}}, nil
}

// startNameServer returns the address of a DNS server for which every host is 127.0.0.1. Its SRV records
// for clients with TLS and for confd name srvTarget and port.
func startNameServer(t *testing.T, port int) string {
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	go func() {
		for packet := make([]byte, 1500); ; {
			var m dnsmessage.Message
			n, from, err := conn.ReadFrom(packet)
			if err != nil || m.Unpack(packet[:n]) != nil {
				return
			}
			q := m.Questions[0]
			header := dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}
			m.Response, m.Authoritative = true, true
			switch name := q.Name.String(); {
			case q.Type == dnsmessage.TypeA:
				m.Answers = []dnsmessage.Resource{{Header: header, Body: &dnsmessage.AResource{A: [4]byte{127, 0, 0, 1}}}}
			case name == "_etcd-client-ssl._tcp."+srvDomain+".", name == "_etcd._tcp."+srvDomain+".":
				body := &dnsmessage.SRVResource{Target: dnsmessage.MustNewName(srvTarget + "."), Port: uint16(port)}
				m.Answers = []dnsmessage.Resource{{Header: header, Body: body}}
			}
			response, _ := m.Pack()
			_, _ = conn.WriteTo(response, from)
		}
	}()
	return conn.LocalAddr().String()
}

// useTestNameServer sends the DNS queries of this process to the server that a test has named, if any.
func useTestNameServer() {
	if address := os.Getenv(nameServerVariable); address != "" {
		net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "udp", address)
		}}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
