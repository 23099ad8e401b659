package httpapi_test

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"maps"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/crypto/bcrypt"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// TestAccessMatrix sends each request of access_rows_test.go and of accessRows, as each caller, in each state.
// With -short it has only the states in which one API guards the other. It runs in real time, because TLS needs sockets.
func TestAccessMatrix(t *testing.T) {
	t.Parallel()
	x := &matrix{TwoAPIs: apitest.StartTwoAPIs(t), ca: tlstest.NewCA(t), authorization: map[string]string{
		"bad-token": "abc.123", "v3-root-basic": basicValue("root:v3"), "v2-idle": basicValue("idle:pw"), "v2-app": basicValue("app:pw"), "v2-root": basicValue("root:pw"),
	}}
	x.PutLeasedKey(t.Context())
	x.GrantV3("/app", "/apq")
	x.GrantV3("/services/app/", "/services/app0")
	grant := v2auth.Permissions{Write: []string{"/services/app/*"}}
	for _, dir := range useDirs {
		x.GrantV3(dir, strings.TrimSuffix(dir, "/")+"0")
		grant.Read, grant.Write = append(grant.Read, dir+"*"), append(grant.Write, dir+"*")
	}
	apitest.ChangeAuth(t, x, v2auth.Command{Op: v2auth.OpUpdateRole, Name: "app", Grant: grant})
	x.addTwin()
	x.expectAllRows()
	x.connect("")
	for _, s := range []accessState{{v3: true}, {v2: true, unified: true}} { // for tokens that are out of date in other states
		x.enter(s)
	}
	for _, s := range accessStates() {
		if testing.Short() && (s.v2 == s.v3 || s.unprotected != "" || !s.unified) {
			continue
		}
		x.connect(s.unprotected)
		x.enter(s)
		x.checkV2()
		x.checkV3()
	}
}

// addTwin adds a user who can log in with one password in every state.
func (x *matrix) addTwin() {
	table, _ := x.LocalAuth()
	hash := table.Users["admin2"].Hash
	apitest.ChangeAuth(x.T, x, v2auth.Command{Op: v2auth.OpCreateUser, Name: "twin", Hash: hash})
	x.ChangeV3(v3auth.Command{Op: v3auth.OpAddUser, User: "twin", Hash: hash})
}

func basicValue(credentials string) string {
	return strings.TrimPrefix(apitest.Basic(credentials), "Authorization: ")
}

// matrixCallers has the common name of each caller's certificate, or "".
var matrixCallers = map[string]string{
	"nobody": "", "bad-token": "", "v3-idle": "", "v3-app": "", "v3-root": "", "v3-root-basic": "", "v3-root-cert": "admin3",
	"v2-idle": "", "v2-app": "", "v2-app-token": "", "v2-root": "", "v2-root-token": "", "v2-root-cert": "admin2",
}

// matrix is the member of TestAccessMatrix with its clients.
type matrix struct {
	apitest.TwoAPIs
	ca            *tlstest.CA
	state         accessState
	authorization map[string]string       // by caller
	clients       map[string]matrixClient // by common name
}

type matrixClient struct {
	url  string
	http *http.Client
	grpc *apitest.GRPCClient
}

// expectAllRows fails for a route or a registered gRPC method that has no row.
func (x *matrix) expectAllRows() {
	missing := map[string]bool{}
	for _, rt := range route.Table {
		missing[rt.Pattern] = rt.Pattern != "" && rt.Pattern != "/v2/config/local/proxy" // only gateways have that
	}
	registry := grpc.NewServer()
	defer registry.Stop()
	v3api.New(x.Node, v3api.Config{Closing: x.T.Context()}).Register(registry)
	for service, info := range registry.GetServiceInfo() {
		for _, m := range info.Methods {
			missing["/"+service+"/"+m.Name] = true
		}
	}
	have := slices.Collect(maps.Keys(accessRows))
	for _, row := range v3PathRows {
		have = append(have, row.pattern)
	}
	for _, row := range callRows {
		have = append(have, "/"+row.method)
		for path := range strings.FieldsSeq(row.paths) {
			have = append(have, "/v3/"+path)
		}
	}
	for name, needed := range missing {
		if needed && !slices.Contains(have, name) {
			x.T.Errorf("%s has no row: decide who may use it, here and in route.Table", name)
		}
	}
	for _, name := range have {
		if !missing[name] {
			x.T.Errorf("there is a row for %s, which is not served", name)
		}
	}
}

// connect starts servers with a value of --unprotected-api, one plain and one with TLS, and dials them.
func (x *matrix) connect(unprotected string) {
	t, config := x.T, httpapi.Config{UnprotectedAPI: unprotected, CertUsers: true, Pprof: true, BcryptCost: bcrypt.MinCost}
	own := x.ca.Issue("member")
	port, err := tlsconn.Load(tlsconn.Config{CertFile: own.File, KeyFile: own.KeyFile, CAFile: x.ca.File, Listens: true})
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	plain, secure := apitest.Serve(t, x.Node, config), apitest.RunOn(t, httpapi.NewServer(x.Node, config), port.Listen(l, false))
	over := func(c *tls.Config) *http.Client {
		client := &http.Client{Transport: &http.Transport{TLSClientConfig: c}}
		t.Cleanup(client.CloseIdleConnections)
		return client
	}
	x.clients = map[string]matrixClient{"": {"http://" + plain, over(nil), apitest.DialGRPC(t, plain)}}
	for _, name := range []string{"admin2", "admin3"} {
		c := x.ca.ClientConfig(x.ca.Issue(name))
		x.clients[name] = matrixClient{"https://" + secure, over(c), apitest.DialGRPC(t, secure, grpc.WithTransportCredentials(credentials.NewTLS(c)))}
	}
}

// enter brings about a state, or restores it after a request of root, and gets the tokens that it has.
func (x *matrix) enter(s accessState) {
	x.state = s
	if switched := x.SetUnified(s.unified); !x.SetAuth(s.v2, s.v3) && !switched {
		return
	}
	var logins map[string][2]string
	if s.v3 {
		logins = map[string][2]string{"v3-idle": {"idle", "v3"}, "v3-app": {"app", "v3"}, "v3-root": {"root", "v3"}}
	} else if s.v2 {
		logins = map[string][2]string{"v2-root-token": {"root", "pw"}}
		if s.unified && s.unprotected == "" {
			logins["v2-app-token"] = [2]string{"app", "pw"}
		}
	}
	for caller, login := range logins {
		poll.Until(x.T, caller+" logs in", func() bool {
			resp, err := pb.NewAuthClient(x.clients[""].grpc).Authenticate(x.T.Context(), &pb.AuthenticateRequest{Name: login[0], Password: login[1]})
			x.authorization[caller] = resp.GetToken()
			return err == nil
		})
	}
}

func (x *matrix) checkV2() {
	// The order is fixed, because the requests share keys. A POST that came first would make its key a
	// directory, and a write to that gets 403 too.
	for _, pattern := range slices.Sorted(maps.Keys(accessRows)) {
		row := accessRows[pattern]
		for _, method := range []string{"GET", "PUT", "POST", "PATCH", "DELETE"} {
			if x.skips(pattern, method) {
				continue
			}
			need := row.write
			if method == http.MethodGet {
				need = row.read
			}
			if pattern == "/v2/backup" && method == http.MethodGet {
				method = http.MethodHead // which spares making it
			}
			c := classOfRank[need]
			if _, differ := x.state.served[classServices]; differ && strings.HasPrefix(pattern, route.Instance) {
				c = classV3User // and then the keys of v2 are open
			} else if differ && strings.HasPrefix(pattern, route.Services) {
				c = classServices
			} else if _, differ := x.state.served[classForget]; differ && pattern == route.Forget+"/*" {
				c = classForget
			}
			if target := cmp.Or(row.target, pattern); route.Named(pattern).Allows(method) {
				x.check(c, method+" "+target, x.overHTTP(method, target, row.bodyOf(method)))
			}
		}
	}
}

// skips leaves out what TestAccessTable covers well enough.
func (x *matrix) skips(pattern, method string) bool {
	if pattern == route.Changes || pattern == route.Drain { // they need all keys or all services, which no class stands for
		return true
	}
	switch isUse := slices.ContainsFunc(useDirs, func(dir string) bool { return strings.HasPrefix(pattern+"/", "/v2"+dir) }); {
	case isUse: // their keys are checked like all others, so the states in which one API guards or locks the other will do
		return strings.HasSuffix(pattern, "*") || method == http.MethodPatch || x.state.v2 == x.state.v3 || x.state.unprotected != ""
	case pattern == route.Services+"/*":
		return method != http.MethodGet
	default:
		return method == http.MethodPatch && pattern != route.Instance
	}
}

var quoted = regexp.MustCompile(`'[^']*'`)

func (x *matrix) checkV3() {
	for _, row := range callRows {
		body := quoted.ReplaceAllStringFunc(row.body, func(text string) string {
			return `"` + base64.StdEncoding.EncodeToString([]byte(strings.Trim(text, "'"))) + `"`
		})
		x.check(row.class, row.method, x.overGRPC(row.method, body))
		for path := range strings.FieldsSeq(row.paths) {
			x.check(row.class, "POST /v3/"+path, x.overHTTP(http.MethodPost, "/v3/"+path, body))
		}
	}
	for _, row := range v3PathRows {
		method, target, _ := strings.Cut(row.request, " ")
		x.check(row.class, row.request, x.overHTTP(method, target, ""))
	}
}

// sender makes a request, and returns its status and the start of its response.
type sender func(ctx context.Context, c matrixClient, authorization string) string

var (
	rejectedAnswer = regexp.MustCompile(`^40[13] |code = (PermissionDenied|Unauthenticated)|"code":(7|16)\b|user name is empty|authentication failed`)
	// An overloaded member says nothing about access. Neither does an error of the client.
	noAnswer = regexp.MustCompile(`^failed |^50[34] |"errorCode":300|timed out|code = (Unavailable|DeadlineExceeded)|"code":(4|14)\b`)
)

// check sends a request as each caller, or as a few if it is open to everybody.
func (x *matrix) check(c class, what string, send sender) {
	served, limited := x.state.served[c]
	for _, caller := range slices.Sorted(maps.Keys(matrixCallers)) {
		name := matrixCallers[caller]
		if !limited && !slices.Contains([]string{"nobody", "bad-token", "v3-idle", "v2-root"}, caller) {
			continue
		}
		var answer string
		poll.Until(x.T, what+" is answered", func() bool {
			ctx, cancel := context.WithTimeout(x.T.Context(), apitest.Timeout)
			defer cancel()
			answer = send(ctx, x.clients[name], x.authorization[caller])
			x.enter(x.state)
			if strings.HasSuffix(strings.ToLower(what), "revoke") && !rejectedAnswer.MatchString(answer) {
				x.PutLeasedKey(ctx)
			}
			return !noAnswer.MatchString(answer)
		})
		reject := limited && !slices.Contains(strings.Fields(served), caller)
		told := served == locked || served == lockedForRoots && slices.Contains(strings.Fields(v3Roots), caller)
		if rejectedAnswer.MatchString(answer) != reject || strings.Contains(answer, "start the members with --unprotected-api") != told {
			x.T.Errorf("%s: %s as %s: %.200q; want refused=%t", x.state.name, what, caller, answer, reject)
		}
	}
}

func (x *matrix) overHTTP(method, target, body string) sender {
	return func(ctx context.Context, c matrixClient, authorization string) string {
		r, err := http.NewRequestWithContext(ctx, method, c.url+target, strings.NewReader(body))
		if err != nil {
			x.T.Fatal(err)
		}
		r.Header.Set("Authorization", authorization)
		resp, err := c.http.Do(r)
		if err != nil {
			return fmt.Sprint("failed ", err)
		}
		defer resp.Body.Close()
		var line []byte
		if resp.StatusCode >= http.StatusBadRequest || strings.HasPrefix(target, "/v3/") { // a stream has errors in its body
			line, _ = bufio.NewReader(resp.Body).ReadSlice('\n') // most have no newline
		}
		return fmt.Sprint(resp.StatusCode, " ", string(line))
	}
}

// overGRPC treats each method as a stream, which it is on the wire, and reads the first message.
func (x *matrix) overGRPC(method, body string) sender {
	name := strings.NewReplacer("/", ".", "v3lockpb", "witan.v3lockpb", "v3electionpb", "witan.v3electionpb").Replace(method)
	d, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(name))
	if err != nil {
		x.T.Fatalf("%s: %v", method, err)
	}
	types := d.(protoreflect.MethodDescriptor)
	req := dynamicpb.NewMessage(types.Input())
	if err := protojson.Unmarshal([]byte(body), req); err != nil {
		x.T.Fatalf("%s: %v", method, err)
	}
	return func(ctx context.Context, c matrixClient, authorization string) string {
		ctx = metadata.AppendToOutgoingContext(ctx, "authorization", authorization)
		resp := dynamicpb.NewMessage(types.Output())
		stream, err := c.grpc.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, "/"+method)
		if err == nil {
			_ = stream.SendMsg(req) // RecvMsg has the error
			err = stream.RecvMsg(resp)
		}
		if reason := types.Output().Fields().ByName("cancel_reason"); err == nil && reason != nil {
			return resp.Get(reason).String()
		}
		return fmt.Sprint(err)
	}
}
