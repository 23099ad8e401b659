package v3api_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/net/websocket"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

func testV3CredentialsOverHTTP(t *testing.T, node *cluster.Node) {
	root := asRoot(t, node, httpapi.Config{CORS: []string{"*"}})
	token := root.addUser("hal", below("h", authpb.Permission_READWRITE), below("drop", authpb.Permission_WRITE)).token
	root.set("h/a", "value")
	root.with("authorization", "Bearer "+token).set("h/b", "value")
	read, foreign := `{"key":"`+apitest.B64("h/a")+`"}`, "Origin: https://page.example"

	for _, address := range []string{root.address, apitest.ServeGatewayWith(t, gateway.Config{CORS: []string{"*"}}, "http://"+root.address)} {
		for _, header := range []string{apitest.Basic("hal:pw"), "Authorization: " + token, "Authorization: Bearer " + token, "Grpc-Metadata-Token: " + token} {
			apitest.Expect(t, address, "GET /v3/keys/h/a", "", 200, "value", header)
			apitest.Expect(t, address, "GET /v3/keys/other", "", 403, "permission denied", header)
			apitest.Expect(t, address, "POST /v3/kv/range", read, 200, apitest.B64("value"), header)
		}
		apitest.Expect(t, address, "GET /v3/keys/h/a", "", 401, "send a user and a password")
		apitest.Expect(t, address, "GET /v3/keys/health", "", 401, "send a user and a password")
		apitest.Expect(t, address, "GET /v3/keys/h/a", "", 401, "invalid user ID or password", apitest.Basic("hal:wrong"))
		apitest.Expect(t, address, "GET /v3/keys/h/a", "", 401, "invalid auth token", "Authorization: wrong")
		apitest.Expect(t, address, "POST /v3/kv/range", read, 400, "user name is empty")

		// A browser adds a remembered password by itself, and never a token.
		apitest.Expect(t, address, "POST /v3/kv/range", read, 403, "another origin", foreign, apitest.Basic("hal:pw"))
		apitest.Expect(t, address, "POST /v3/kv/range", read, 200, apitest.B64("value"), foreign, "Authorization: "+token)

		socket := apitest.DialSocket(t, address, "/v3/watch", "Bearer", token)
		fmt.Fprint(socket, apitest.WatchRequest("h/a"))
		var got string
		if err := websocket.Message.Receive(socket, &got); err != nil || !strings.Contains(got, `"created":true`) || strings.Contains(got, "canceled") {
			t.Errorf("a WebSocket with a token: %s, %v", got, err)
		}
		_ = socket.Close()
	}

	// Whoever may only write can do so, but learns no value.
	apitest.Expect(t, root.address, "PUT /v3/keys/drop/a?ttl=9000", "x", 201, `"ttl":9000`, apitest.Basic("hal:pw"))
	apitest.Expect(t, root.address, "PUT /v3/keys/drop/a", "x", 403, "permission denied", apitest.Basic("hal:pw"), `If-Match: "1"`)
	apitest.Expect(t, root.address, "DELETE /v3/keys/drop/a", "", 200, `"deleted":1`, apitest.Basic("hal:pw"))
}

func testV3Certificates(t *testing.T, node *cluster.Node) {
	token := asRoot(t, node, httpapi.Config{}).addUser("cert", below("c", authpb.Permission_READWRITE)).token
	ca := tlstest.NewCA(t)
	own, user := ca.Issue("root"), ca.Issue("cert")
	load := func(listens bool) *tlsconn.Credentials {
		loaded, err := tlsconn.Load(tlsconn.Config{CertFile: own.File, KeyFile: own.KeyFile, CAFile: ca.File, Listens: listens})
		if err != nil {
			t.Fatal(err)
		}
		return loaded
	}
	serveTLS := func(c httpapi.Config) string {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		return apitest.RunOn(t, httpapi.NewServer(node, c), load(true).Listen(l, false))
	}
	showing := func(address string, cert tlstest.Cert) v3Session {
		return v3Session{GRPCClient: apitest.DialGRPC(t, address, grpc.WithTransportCredentials(credentials.NewTLS(ca.ClientConfig(cert))))}
	}
	const get, mine, other = pb.KV_Range_FullMethodName, `key:"c/a"`, `key:"other"`
	address := serveTLS(httpapi.Config{CertUsers: true, CORS: []string{"*"}})
	showing(address, user).try(get, mine, "OK")
	showing(address, user).try(get, other, permissionDenied)
	showing(address, ca.Issue("stranger")).try(pb.Lease_LeaseGrant_FullMethodName, "TTL:60", permissionDenied)
	showing(address, own).with("token", token).try(get, other, permissionDenied)
	showing(address, own).with("token", "wrong").try(get, other, invalidToken)
	showing(serveTLS(httpapi.Config{}), own).try(get, mine, userEmpty)

	// The gateway's own certificate is root's.
	front := apitest.ServeGatewayWith(t, gateway.Config{ClientTLS: load(false)}, "https://"+address)
	forwarded := v3Session{GRPCClient: apitest.DialGRPC(t, front)}
	forwarded.try(get, mine, userEmpty)
	forwarded.logIn("cert", "pw").try(get, mine, "OK")
	apitest.Expect(t, front, "GET /v3/keys/c/a", "", 401, "user name is empty")

	web := apitest.NewProxyClient(t, "https://"+address, 1)
	web.TLSClientConfig = ca.ClientConfig(own)
	for header, want := range map[[2]string]int{{"Accept", "*/*"}: 200, {"Via", "1.1 proxy"}: 400, {"Origin", "https://page.example"}: 403} {
		if got := web.Open("POST /v3/auth/user/list", nil, header[:]...); got.StatusCode != want {
			t.Errorf("JSON with a certificate and %s: %s, want %d", header, got.Status, want)
		}
	}
}

func testV3AuthAudit(t *testing.T, node *cluster.Node) {
	file := filepath.Join(t.TempDir(), "audit.log")
	trail, err := audit.Open(file, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	defer trail.Close()
	root := asRoot(t, node, httpapi.Config{Audit: trail})
	user := root.addUser("aud", below("a", authpb.Permission_READ))
	user.try(pb.Auth_UserChangePassword_FullMethodName, `name:"root" password:"hush"`, permissionDenied)
	user.try(pb.Auth_Authenticate_FullMethodName, `name:"aud" password:"hush"`, loginFailed)
	user.try(pb.Auth_Authenticate_FullMethodName, `name:"hush" password:"aud"`, loginFailed)
	user.try(pb.Watch_Watch_FullMethodName, `create_request{key:"b"}`, "OK")
	root.with().try(pb.KV_Put_FullMethodName, `key:"a/a"`, userEmpty)

	missing := []string{
		`root//Authenticate ok null`,
		`root//UserAdd ok {"op":"addUser","name":"aud","newPassword":true}`,
		`root//UserGrantRole ok {"op":"grantRole","name":"aud","grantRoles":["aud"]}`,
		`root//RoleGrantPermission ok {"op":"grantPermission","name":"aud","grantRead":["a/..a0"]}`,
		`aud//UserChangePassword denied {"op":"changePassword","name":"root","newPassword":true}`,
		`/aud/Authenticate denied null`,
		`//Authenticate denied null`,
		`aud//Watch denied null`,
		`//Put denied null`,
	}
	var text []byte
	defer func() {
		if t.Failed() {
			t.Logf("missing: %q", missing)
		}
	}()
	poll.Until(t, "the audit log has the calls", func() bool {
		text, _ = os.ReadFile(file)
		for line := range bytes.Lines(text) {
			var e audit.Entry
			_ = json.Unmarshal(line, &e) // the last line may be incomplete
			change, _ := json.Marshal(e.Change)
			got := fmt.Sprintf("%s/%s/%s %s %s", e.User, e.ClaimedUser, filepath.Base(e.Call), e.Outcome, change)
			missing = slices.DeleteFunc(missing, func(want string) bool { return want == got })
		}
		return len(missing) == 0
	})
	for _, secret := range []string{"hush", `"pw"`, "$2a$", user.token, root.token} {
		if bytes.Contains(text, []byte(secret)) {
			t.Errorf("the audit log has %s:\n%s", secret, text)
		}
	}
}

func testRelayKnowsTheCaller(t *testing.T, node *cluster.Node) {
	token := asRoot(t, node, httpapi.Config{}).addUser("far", below("f", authpb.Permission_READ)).token
	file := filepath.Join(t.TempDir(), "audit.log")
	trail, err := audit.Open(file, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(trail.Close)
	ca := tlstest.NewCA(t)
	address := apitest.RunOn(t, httpapi.NewServer(node, httpapi.Config{CertUsers: true, Audit: trail}), apitest.ListenTLS(t, ca))
	const get = pb.KV_Range_FullMethodName
	mine := &pb.RangeRequest{Key: []byte("f/a")}
	for version := 1; version <= 2; version++ {
		c := apitest.NewProxyClient(t, "https://"+address, version)
		c.TLSClientConfig = ca.ClientConfig(ca.Issue("far"))
		c.Expect("GET /v3/auth/whoami", "", `"user":"far"`)
		c.Call(get, mine, "code 0")
		c.Call(get, mine, "user name is empty", "X-Forwarded-For", "192.0.2.1")
		c.Call(get, mine, "code 0", "X-Forwarded-For", "192.0.2.1", "Token", token)
		c.Call(pb.KV_Put_FullMethodName, &pb.PutRequest{Key: mine.Key}, "permission denied")
		c.Expect("PUT /v3/keys/f/a", "v", "permission denied")
	}
	poll.Until(t, "the audit log has the four writes, with their user and address", func() bool {
		text, _ := os.ReadFile(file)
		n := 0
		for line := range bytes.Lines(text) {
			if s := string(line); strings.Contains(s, `"user":"far"`) && strings.Contains(s, "denied") && strings.Contains(s, "127.0.0.1") {
				n++
			}
		}
		return n == 4
	})
}
