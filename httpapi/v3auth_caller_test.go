package httpapi_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/net/websocket"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/httpapi/tlsconn/tlstest"
)

func testV3CredentialsOverHTTP(t *testing.T, node *cluster.Node) {
	root := asRoot(t, node, httpapi.Config{CORS: []string{"*"}})
	token := root.addUser("hal", below("h", authpb.Permission_READWRITE), below("drop", authpb.Permission_WRITE)).token
	root.set("h/a", "value")
	root.with("authorization", "Bearer "+token).set("h/b", "value")
	read, foreign := `{"key":"`+b64("h/a")+`"}`, "Origin: https://page.example"

	for _, address := range []string{root.address, serveGatewayWith(t, gateway.Config{CORS: []string{"*"}}, "http://"+root.address)} {
		for _, header := range []string{basic("hal:pw"), "Authorization: " + token, "Authorization: Bearer " + token, "Grpc-Metadata-Token: " + token} {
			expect(t, address, "GET /v3/keys/h/a", "", 200, "value", header)
			expect(t, address, "GET /v3/keys/other", "", 403, "permission denied", header)
			expect(t, address, "POST /v3/kv/range", read, 200, b64("value"), header)
		}
		expect(t, address, "GET /v3/keys/h/a", "", 401, "send a user and a password")
		expect(t, address, "GET /v3/keys/health", "", 401, "send a user and a password")
		expect(t, address, "GET /v3/keys/h/a", "", 401, "invalid user ID or password", basic("hal:wrong"))
		expect(t, address, "GET /v3/keys/h/a", "", 401, "invalid auth token", "Authorization: wrong")
		expect(t, address, "POST /v3/kv/range", read, 400, "user name is empty")

		// A browser adds a remembered password by itself, and never a token.
		expect(t, address, "POST /v3/kv/range", read, 403, "another origin", foreign, basic("hal:pw"))
		expect(t, address, "POST /v3/kv/range", read, 200, b64("value"), foreign, "Authorization: "+token)

		config, _ := websocket.NewConfig("ws://"+address+"/v3/watch", "http://"+address) // the URLs are valid
		config.Protocol = []string{"Bearer", token}
		socket, err := websocket.DialConfig(config)
		if err != nil {
			t.Fatal(err)
		}
		_ = socket.SetDeadline(time.Now().Add(testTimeout))
		fmt.Fprint(socket, watchRequest("h/a"))
		var got string
		if err := websocket.Message.Receive(socket, &got); err != nil || !strings.Contains(got, `"created":true`) || strings.Contains(got, "canceled") {
			t.Errorf("a WebSocket with a token: %s, %v", got, err)
		}
		_ = socket.Close()
	}

	// Whoever may only write can do so, but learns no value.
	expect(t, root.address, "PUT /v3/keys/drop/a?ttl=9000", "x", 201, `"ttl":9000`, basic("hal:pw"))
	expect(t, root.address, "PUT /v3/keys/drop/a", "x", 403, "permission denied", basic("hal:pw"), `If-Match: "1"`)
	expect(t, root.address, "DELETE /v3/keys/drop/a", "", 200, `"deleted":1`, basic("hal:pw"))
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
		return runOn(t, httpapi.NewServer(node, c), load(true).Listen(l, false))
	}
	showing := func(address string, cert tlstest.Cert) v3Session {
		return v3Session{grpcClient: dialGRPC(t, address, grpc.WithTransportCredentials(credentials.NewTLS(ca.ClientConfig(cert))))}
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
	front := serveGatewayWith(t, gateway.Config{ClientTLS: load(false)}, "https://"+address)
	forwarded := v3Session{grpcClient: dialGRPC(t, front)}
	forwarded.try(get, mine, userEmpty)
	forwarded.logIn("cert", "pw").try(get, mine, "OK")
	expect(t, front, "GET /v3/keys/c/a", "", 401, "user name is empty")

	handler := httpapi.NewServer(node, httpapi.Config{CertUsers: true, CORS: []string{"*"}}).Handler()
	for header, want := range map[string]int{"Accept: */*": 200, "Via: 1.1 proxy": 400, "Origin: https://page.example": 403} {
		if got := direct(handler, http.MethodPost, "/v3/auth/user/list", "", "CN: root", header); got.Code != want {
			t.Errorf("JSON with a certificate and %s: %d %s, want %d", header, got.Code, got.Body, want)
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
	clustertest.Eventually(t, "the audit log has the calls", func() bool {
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
